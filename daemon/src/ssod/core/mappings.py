"""Decides what a credential mapping may contain, and which mappings apply to a caller. A mapping says which account of another
system belongs to a user, group or certificate.
"""

import re
from collections.abc import Collection, Iterable

from ssod.core.access import Caller, check_principal, has_control_character, normalize_principal, reject_joined_principals
from ssod.core.limits import MAX_MAPPING_PRINCIPAL_LENGTH
from ssod.core.text import has_curly_quotes, has_invisible_character
from ssod.errors import InvalidValue

# The kinds of principals that each type of application maps. Applications of other types have no mappings.
PRINCIPAL_KINDS_BY_APP_TYPE = {
    "individual": ("user", "certificate"),
    "group": ("group", "user", "certificate"),
    "host_group": ("certificate", "group", "user"),
}

# Spaces and invisible characters at the beginning or end of a text. People copy them together with a name, from a web page or a
# Windows dialog.
_SURROUNDING_SPACE_PATTERN = re.compile(
    r"\A[\s{0}]+|(?<![\s{0}])[\s{0}]+\Z".format("\u00ad\u200b-\u200f\u202a-\u202e\u2060-\u2069\ufeff")
)


def supports_mappings(kind: str) -> bool:
    return kind in PRINCIPAL_KINDS_BY_APP_TYPE


def requires_unique_external_ids(kind: str) -> bool:
    """Whether an external account may belong to only one principal."""
    return kind == "individual"


def strip_surrounding_space(external_id: str) -> str:
    return _SURROUNDING_SPACE_PATTERN.sub("", external_id)


def has_copy_paste_error(value: str) -> bool:
    """Whether a value has a typical copying error: a space at its beginning or end, curly quotes around it, an invisible character,
    or a line end after its only line. If a value has several lines, like a private key, it may end with a line end.
    """
    lines = value.rstrip("\r\n")
    text = lines if "\n" in lines else value
    return strip_surrounding_space(text) != text or has_invisible_character(text) or has_curly_quotes(text)


def mapping_problem(
    kind: str, fields: Collection[str], principal: str, given_fields: Iterable[str], *, is_new: bool = False
) -> str | None:
    """Why a mapping of `principal` is not allowed, or None. `kind` is the type of the application, and `fields` are its fields.
    `given_fields` are the fields that the mapping sets.

    A new mapping has stricter rules than a stored one.
    """
    if kind not in PRINCIPAL_KINDS_BY_APP_TYPE:
        return f"an application of type {kind} keeps no mappings"
    try:
        check_principal(principal)
        if is_new:
            reject_joined_principals([principal])
    except InvalidValue as error:
        return f"{error.detail}: {error.next_step}"
    if len(principal) > MAX_MAPPING_PRINCIPAL_LENGTH:
        return f"it is longer than {MAX_MAPPING_PRINCIPAL_LENGTH} characters"
    if principal.partition(":")[0] not in PRINCIPAL_KINDS_BY_APP_TYPE[kind]:
        return f"an application of type {kind} maps {' and '.join(f'{each}:NAME' for each in PRINCIPAL_KINDS_BY_APP_TYPE[kind])}"
    unknown = sorted(set(given_fields) - set(fields))
    return f"the application has no field {', '.join(unknown)}" if unknown else None


def external_id_problem(external_id: str | None, stored: str | None) -> str | None:
    """Why a mapping cannot have this external account, or None. The stored account is always allowed, because an earlier version
    may have accepted it.
    """
    if external_id == "":
        return "its external_id is blank"
    if external_id and external_id != stored and has_control_character(external_id):
        return r"its external_id has a control character: write \\ for a backslash"
    return None


def principals_for_mapping_lookup(kind: str, caller: Caller, server: str) -> frozenset[str]:
    """The principals whose mappings may apply to this caller. If the application has the type `host_group` and the caller is a
    Unix user, these include `server`, the host on which the caller runs.

    The name of a certificate is included twice, as it is written and in lower case. New mappings have it in lower case, older ones
    as people typed it.
    """
    if kind == "group" or caller.name.startswith("certificate:"):
        names = caller.principals
    elif kind == "host_group":
        names = caller.principals | {f"certificate:{server}"}
    else:
        names = frozenset({caller.name})
    return names | frozenset(map(normalize_principal, names))
