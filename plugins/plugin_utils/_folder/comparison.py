# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Reads the control node's folder and what a run has found on the hosts, and lets old_folder.py compare them."""

import dataclasses
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import load_certificates
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder import backup_history
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.backup_folder import read_folder_backup
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.ca_history import parse_host_cas, read_folder_ca
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFiles
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.old_folder import (
    FolderBackup,
    FolderCa,
    HostCa,
    Verdict,
    judge_folder,
)
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.ownership import certificate_fingerprint
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca

# For each host that has answered, the content of its files by path.
HostFiles = t.Mapping[str, t.Mapping[str, bytes]]


@dataclasses.dataclass(frozen=True)
class Comparison:
    """`hosts` are those that trust a CA of this environment. `history` is the text of the history of the backups, if a host has a part of it."""

    verdict: Verdict
    hosts: t.Sequence[HostCa]
    history: str


def compare_with_hosts(playbook: str, options: t.Mapping[str, t.Any], files: ControlNodeFiles, found: HostFiles) -> Comparison:
    """`options` are those of admission.py."""
    folder_ca, hosts = _read_cas(options, files, found)
    backup, history, text = _read_backups(options, files, found)
    return Comparison(judge_folder(playbook, ca=folder_ca, hosts=hosts, backup=backup, history=history), hosts, text)


def _read_cas(options: t.Mapping[str, t.Any], files: ControlNodeFiles, found: HostFiles) -> tuple[FolderCa | None, list[HostCa]]:
    if not options["uses_ca"]:
        return None, []
    folder = read_folder_ca(files, options["pki_dir"], options["authorities"], options["issuer"], may_be_lost=not options["needs_keys"])
    hosts = [each for name, contents in found.items() for each in parse_host_cas(name, contents) if each.known & folder.known]
    # An older release may have left Prometheus with a CA that it has deleted since.
    return folder, [each for each in hosts if each.state.changed_at or each.name not in options["watching"]]


def _read_backups(options: t.Mapping[str, t.Any], files: ControlNodeFiles, found: HostFiles) -> tuple[FolderBackup | None, list[backup_history.Period], str]:
    if not options["backup_dir"]:
        return None, [], ""
    own = backup_history.read_folder_sources(options["backup_dir"])
    if options["makes_backup"] and found and not own and not any(found.values()):  # a new environment
        return read_folder_backup(files, options, own), [], ""
    on_hosts = [source for contents in found.values() for source in backup_history.parse_host_sources(contents)]
    environment_id = next(iter([*list_environment_ids(found), *(each.environment_id for each in reversed(own))]), "")
    if not any(each.environment_id == environment_id for each in on_hosts):
        return None, [], ""
    history = backup_history.merge_history([*on_hosts, *own], environment_id)
    return read_folder_backup(files, options, own), history, backup_history.format_history(environment_id, history)


def list_environment_ids(found: HostFiles) -> list[str]:
    """A backup on a host may be left from an environment that was removed, but the history in /etc/ssod goes with its environment."""
    histories = (backup_history.parse_history(contents.get(backup_history.PATH_ON_SERVERS, b"")) for contents in found.values())
    return list(dict.fromkeys(each.environment_id for each in histories if each))


def list_history_holders(history: str, found: HostFiles) -> list[str]:
    """The servers that need no new copy of the history of the backups."""
    return [name for name, contents in found.items() if history and contents.get(backup_history.PATH_ON_SERVERS) == history.strip().encode()]


def list_common_cas(hosts: t.Sequence[HostCa], found: HostFiles) -> str:
    """The CAs that all hosts trust, as PEM. In an incident with an old CA, a new host gets these. One host alone cannot add a CA to them."""
    common = frozenset.intersection(*(host.state.trusted for host in hosts))
    bundle = next(content for path, content in found[hosts[0].name].items() if path.endswith("/ca.pem"))
    return "".join(ca.certificate_to_pem(each) for each in load_certificates(bundle) if certificate_fingerprint(each) in common)


def find_newest_crl(hosts: t.Sequence[HostCa], found: HostFiles) -> str:
    """The longest list of revoked certificates on the hosts. Empty if they have none."""
    newest = max(hosts, key=lambda host: (host.revoked is not None, len(host.revoked or ())))
    return next((f"{content.decode()}\n" for path, content in found[newest.name].items() if path.endswith("/revoked.crl")), "")
