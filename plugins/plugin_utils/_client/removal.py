# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides which certificates the removal of a client revokes, and collects the logs that show what it has read."""

import dataclasses
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import certificate_key_hash
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.ownership import parse_host_files
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.issued import identify_certificate, load_first, read_client_copies


@dataclasses.dataclass(frozen=True)
class Removal:
    """`found` is the output of tls_files on the client, if it answers. `asked` is a server that reaches the SSO database."""

    name: str
    groups: t.Mapping[str, t.Sequence[str]]
    pki_dir: str
    found: str
    asked: str


def plan_removal(removal: Removal) -> dict[str, t.Any]:
    """The `errors`, and the certificates that are `known` here. The SSO database may have more."""
    on_host = [each for path, file in parse_host_files(removal.found).items() if path.endswith(".pem") for each in load_first(file.content)]
    certificates = [*read_client_copies(removal.pki_dir, removal.name), *(each for each in on_host if ca.has_dns_name(each, removal.name))]
    return {"errors": _find_errors(removal), "known": [identify_certificate(each) for each in certificates]}


def find_former_certificates(*, removed: t.Sequence[t.Mapping[str, t.Any]], pki_dir: str) -> dict[str, str]:
    """A certificate for each key that these servers had as clients, and that is not revoked."""
    revoked = {one["key"] for each in removed for one in each.get("revoked") or ()}
    copies = {certificate_key_hash(one): one for each in removed for one in read_client_copies(pki_dir, each["name"])}
    return {key: ca.certificate_to_pem(each) for key, each in copies.items() if key not in revoked}


def collect_logs(*, servers: t.Sequence[str], hostvars: t.Mapping[str, t.Mapping[str, t.Any]]) -> dict[str, str]:
    """The output of `ssoctl audit summary` on each server, or why there is none."""
    results = {name: hostvars[name].get("__sso_client_log", {}) for name in servers}
    return {name: each.get("stdout") or each.get("stderr") or each.get("msg", "") for name, each in results.items()}


def _find_errors(removal: Removal) -> list[str]:
    if not removal.name:
        return ["name the client: -e sso_removed_client=HOST"]
    if removal.name in removal.groups.get("sso_servers", ()):
        return [f"{removal.name} is an SSO server: use remove_server.yml"]
    return [] if removal.asked else ["no server reaches the SSO database, so nothing can be revoked: bring it back first"]
