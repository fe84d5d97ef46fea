"""If somebody enters a command of Microsoft's Enterprise Single Sign-On, `ssoctl` names its own command for the same purpose.
docs/guide/coming-from-entsso.md has the same table.
"""

from collections.abc import Container, Sequence

from ssod.cli.common.errors import UsageError

_NO_SYNCHRONISATION_HINT = "`ssoctl mapping put APP PRINCIPAL --ask` for each new password: Holdfast does not synchronise them"
_UNSUPPORTED_FEATURES_HINT = (
    "`ssoctl application enable APP` or `disable`: there is no host-initiated SSO, and no password synchronisation"
)
_LOCAL_SERVER_HINT = "`ssoctl status`: a program asks the ssod of its own host"
# Recognize these commands of ssops only with their dash, such as `-list`. The word `list` alone could mean something else.
_SSOPS_COMMANDS = ("list", "display", "create", "update", "delete", "reset")
# In lower case, as in ssomanage, ssoclient, ssoconfig and ssops.
HINT_BY_ENTSSO_COMMAND = {
    "server": _LOCAL_SERVER_HINT,
    "serverall": _LOCAL_SERVER_HINT,
    "showserver": _LOCAL_SERVER_HINT,
    "displaydb": "`ssoctl status`",
    "showdb": "`ssoctl status`",
    "updatedb": "`ssoctl original import FILE --accounts accounts.yml`",
    "enablesso": "`ssoctl sso enable`",
    "disablesso": "`ssoctl sso disable`",
    "enable": _UNSUPPORTED_FEATURES_HINT,
    "disable": _UNSUPPORTED_FEATURES_HINT,
    "tickets": "`ssoctl application put APP FILE`, with tickets_allowed and tickets_validated in its flags",
    "createapps": "`ssoctl original import FILE --accounts accounts.yml`",
    "updateapps": "`ssoctl original import FILE --accounts accounts.yml --replace`",
    "deleteapp": "`ssoctl application delete APP`",
    "enableapp": "`ssoctl application enable APP`",
    "disableapp": "`ssoctl application disable APP`",
    "purgecache": "nothing: every server notices a change by itself, within a second",
    "listapps": "`ssoctl application list`",
    "displayapp": "`ssoctl application show APP`",
    "createmappings": "`ssoctl original import FILE --accounts accounts.yml`",
    "deletemappings": "`ssoctl mapping delete APP PRINCIPAL` for each",
    "deletemapping": "`ssoctl mapping delete APP PRINCIPAL`",
    "listmappings": "`ssoctl mapping list APP`",
    "enablemapping": "`ssoctl mapping enable APP PRINCIPAL`",
    "disablemapping": "`ssoctl mapping disable APP PRINCIPAL`",
    "setcredentials": "`ssoctl mapping put APP PRINCIPAL --ask`",
    "generatesecret": "`ssoctl secret generate`, then `ssoctl secret backup --output FILE`; to replace one: `ssoctl secret rotate`",
    "backupsecret": "`ssoctl secret backup --output FILE`",
    "restoresecret": "`ssoctl secret restore FILE`",
    "auditlevel": "`ssoctl audit show`: every action is recorded, and there are no levels",
    "setssl": "nothing: servers always use TLS. For the database, see sslmode in the URL in ssod.toml",
    "setdb": "the variables of the playbook site.yml, which say where the SSO database is",
    "createdb": "the playbook site.yml",
    "upgradedb": "the playbook site.yml",
    "discover": "`ssoctl servers list`",
    "status": "`ssoctl status`",
    "remotelookup": "a certificate for each program on another host",
    "allowps": _NO_SYNCHRONISATION_HINT,
    "replayfiles": _NO_SYNCHRONISATION_HINT,
    "syncage": _NO_SYNCHRONISATION_HINT,
    "addapp": _NO_SYNCHRONISATION_HINT,
    "addtogroup": _NO_SYNCHRONISATION_HINT,
    "deletefromgroup": _NO_SYNCHRONISATION_HINT,
    "setprops": _NO_SYNCHRONISATION_HINT,
    **dict.fromkeys(_SSOPS_COMMANDS, _NO_SYNCHRONISATION_HINT),
}


def find_entsso_command_hint(words: Sequence[str], commands: Container[str]) -> UsageError | None:
    """A hint if the first word is a command of Enterprise Single Sign-On, with or without its dash, but not one of `commands`."""
    if not words or words[0] in commands or words[0].startswith("--"):
        return None
    word = words[0].lstrip("-/\u2010\u2011\u2012\u2013\u2014")
    hint = HINT_BY_ENTSSO_COMMAND.get(word.lower())
    if hint is None or words[0].lower() in _SSOPS_COMMANDS:
        return None
    return UsageError(f"{word} is a command of Enterprise Single Sign-On", next_step=f"use {hint}")
