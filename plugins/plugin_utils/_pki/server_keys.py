# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Plans the list by which ssod recognizes other servers if their certificates have no mark. It reads and writes no files."""

import dataclasses
import re
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import certificate_key_hash, load_certificates
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.ca import has_ssod_mark

HEADER = "# The SHA-256 of each public key that ssod uses in this environment. Ansible writes this file.\n"
_LINE_PATTERN = re.compile(r"^([0-9a-f]{64}) (\S+)$", re.MULTILINE)


@dataclasses.dataclass(frozen=True)
class FoundKeys:
    """The keys that the servers have, and those that their lists name.

    `servers` has each server's certificate, followed by its list. `services` has the certificates of PostgreSQL and Prometheus. The listed keys
    of `enrolled` servers stay even if the inventory lacks them.
    """

    servers: t.Mapping[str, str]
    services: t.Mapping[str, str]
    needs_list: bool
    enrolled: t.Sequence[str] | None = ()


def plan_server_keys(found: FoundKeys) -> dict[str, t.Any]:
    """Decide what the list of the servers' keys must contain."""
    certificates = {name: chain[0] for name, text in found.servers.items() if (chain := load_certificates(text.encode()))}
    lists = {name: _LINE_PATTERN.findall(text) for name, text in found.servers.items()}
    listed = {name for lines in lists.values() for _key, name in lines}
    # A partial inventory must not lock a server out.
    names = found.servers.keys() | (listed if found.enrolled is None else listed.intersection(found.enrolled))
    # The last certificate of a server that does not answer may have no mark.
    is_listed_but_unknown = bool((names & listed) - certificates.keys())
    is_needed = found.needs_list or is_listed_but_unknown or not all(map(has_ssod_mark, certificates.values()))
    wanted = [(key, name) for name in sorted(names) for key in _keys_of(name, certificates.get(name), lists)] if is_needed else []
    return {
        "content": HEADER + "".join(f"{key} {name}\n" for key, name in wanted) if wanted else "",
        "outdated": sorted(name for name in certificates if lists[name] != wanted),
        "missed": sorted(names - certificates.keys()),
        "errors": list(_shared_key_errors(certificates, found.services)),
    }


def _keys_of(name: str, certificate: t.Any, lists: t.Mapping[str, t.Sequence[tuple[str, str]]]) -> list[str]:
    """A server's present key and the previous one, which its ssod uses until it is reloaded. Its own list is the newest."""
    own, others = ([key for lines in source for key, owner in lines if owner == name] for source in ([lists.get(name, ())], lists.values()))
    if certificate is None:  # some lists may be old, and nothing says which
        return list(dict.fromkeys(others))
    return list(dict.fromkeys([certificate_key_hash(certificate), *(own or others)]))[:2]


def _shared_key_errors(certificates: t.Mapping[str, t.Any], services: t.Mapping[str, str]) -> t.Iterator[str]:
    owners = {certificate_key_hash(certificate): name for name, certificate in certificates.items()}
    for host, text in services.items():
        for name in sorted({owners[key] for key in map(certificate_key_hash, load_certificates(text.encode())) if key in owners}):
            yield (
                f"PostgreSQL or Prometheus on {host} has the private key of ssod on {name}, and could get the master secret: "
                f"give ssod on {name} a certificate with a new key, in sso_certificate_file and sso_certificate_key_file"
            )
