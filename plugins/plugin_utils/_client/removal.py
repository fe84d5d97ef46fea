# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides which certificates the removal of a client revokes, and collects the logs that show what it has read."""

import dataclasses
import re
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import certificate_key_hash
from ansible_collections.holdfast.sso.plugins.plugin_utils._control_node.ownership import parse_host_files
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.issued import load_first, read_issued

_PEM_PATTERN = re.compile(r"-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----")


@dataclasses.dataclass(frozen=True)
class Removal:
    """`found` is the output of tls_files on the client, if it answers, and `on_servers` that of the servers' copies of its certificates. The
    server `asked` already refuses the keys in `revoked`.
    """

    name: str
    groups: t.Mapping[str, t.Sequence[str]]
    pki_dir: str
    found: str
    asked: str
    revoked: t.Sequence[str]
    on_servers: t.Sequence[str] = ()


def choose_copy_keepers(*, groups: t.Mapping[str, t.Sequence[str]]) -> list[str]:
    """The servers that keep copies of the clients' certificates. Two outlast the loss of one."""
    return list(dict.fromkeys(name for group in ("sso_master", "sso_standbys", "sso_cluster", "sso_servers") for name in groups.get(group, ())))[:2]


def plan_removal(removal: Removal) -> dict[str, t.Any]:
    """The `errors`, `all_keys` of the client, and a certificate for each key that is still `to_revoke`."""
    # The copies also cover a host that is gone, or that lies.
    on_servers = (each for output in removal.on_servers for pem in _PEM_PATTERN.findall(output) for each in load_first(pem.encode()))
    copies = [*read_issued(removal.pki_dir).values(), *on_servers]
    on_host = [each for path, file in parse_host_files(removal.found).items() if path.endswith(".pem") for each in load_first(file.content)]
    candidates = [*filter(ca.is_client_only, copies), *on_host]
    certificates = {certificate_key_hash(each): ca.certificate_to_pem(each) for each in candidates if ca.has_dns_name(each, removal.name)}
    return {
        "errors": _find_errors(removal, has_certificate=bool(certificates)),
        "all_keys": list(certificates),
        "to_revoke": {key: pem for key, pem in certificates.items() if key not in removal.revoked},
    }


def find_former_certificates(*, removed: t.Sequence[t.Mapping[str, t.Any]], pki_dir: str) -> dict[str, str]:
    """A certificate for each key that these servers had as clients, and that is not revoked."""
    removals = (Removal(each["name"], {}, pki_dir, "", "", [one["key"] for one in each.get("revoked") or ()]) for each in removed)
    return {key: pem for each in removals for key, pem in plan_removal(each)["to_revoke"].items()}


def collect_logs(*, servers: t.Sequence[str], hostvars: t.Mapping[str, t.Mapping[str, t.Any]]) -> dict[str, str]:
    """The output of `ssoctl audit summary` on each server, or why there is none."""
    results = {name: hostvars[name].get("__sso_client_log", {}) for name in servers}
    return {name: each.get("stdout") or each.get("stderr") or each.get("msg", "") for name, each in results.items()}


def _find_errors(removal: Removal, has_certificate: bool) -> list[str]:
    if not removal.name:
        return ["name the client: -e sso_removed_client=HOST"]
    if removal.name in removal.groups.get("sso_servers", ()):
        return [f"{removal.name} is an SSO server: use remove_server.yml"]
    errors = [] if removal.asked else ["no server reaches the SSO database, so nothing can be revoked: bring it back first"]
    if not has_certificate:
        errors.append(
            f"neither {removal.name} nor {removal.pki_dir}/issued has a certificate of a client with this name: check the name. If your own CA"
            " has issued it, run `ssoctl servers revoke FILE` on a server"
        )
    return errors
