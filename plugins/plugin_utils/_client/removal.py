# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides which certificates the removal of a client revokes, and says what is left to do."""

import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import certificate_key_hash
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.records import Records, list_client_certificates
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.issued import identify_certificate, load_first


def removal_errors(name: str, servers: t.Sequence[str], asked: str) -> list[str]:
    """`asked` is a server that reaches the SSO database."""
    if not name:
        return ["name the client: -e sso_removed_client=HOST"]
    if name in servers:
        return [f"{name} is an SSO server: use remove_server.yml"]
    return [] if asked else ["no server reaches the SSO database, so nothing can be revoked: bring it back first"]


def list_known_certificates(name: str, recorded: Records, on_host: str) -> list[t.Any]:
    """The SSO database may have more. A stolen host may show the certificate of another one, which must stay valid."""
    own = [each for each in load_first(on_host.encode(errors="replace")) if ca.has_dns_name(each, name)]
    return [identify_certificate(each) for each in (*list_client_certificates(recorded, name), *own)]


def find_former_certificates(*, removed: t.Sequence[t.Mapping[str, t.Any]], recorded: Records) -> dict[str, str]:
    """A certificate for each key that these servers had as clients, and that is not revoked."""
    revoked = {one["key"] for each in removed for one in each.get("revoked") or ()}
    copies = {certificate_key_hash(one): one for each in removed for one in list_client_certificates(recorded, each["name"])}
    return {key: ca.certificate_to_pem(each) for key, each in copies.items() if key not in revoked}


def describe_removal(name: str, taken_out_of: t.Sequence[str], unconfirmed: t.Sequence[str], *, check_mode: bool) -> list[str]:
    """`unconfirmed` are the servers that may not know of the removal."""
    exception = f", EXCEPT perhaps from {', '.join(unconfirmed)}" if unconfirmed else ""
    return [
        f"{name} {'would get' if check_mode else 'gets'} nothing from now on{exception}."
        " It keeps the files and credentials that it has; those below /run last until its next boot.",
        f"it {'would be' if check_mode else 'was'} taken out of: {', '.join(taken_out_of) or 'nothing, because no application or role has its name'}",
    ]


def list_next_steps(name: str, unconfirmed: t.Sequence[str], *, has_revoked_key: bool) -> list[str]:
    no_key = "" if has_revoked_key else ". No key of it is known: if you have its certificate, run `ssoctl servers revoke FILE` on a server"
    steps = [
        f"next: take {name} out of the inventory, and out of your own tasks that name certificate:{name.lower()}{no_key}",
        f"if {name} may be in the wrong hands: change the values that this run lists (docs/runbooks/exposure.md)",
    ]
    if unconfirmed:
        steps.append(
            f"{', '.join(unconfirmed)}: not confirmed. A server that runs without the SSO database still gives {name} values."
            " Next: stop ssod there, or bring its database back"
        )
    return steps
