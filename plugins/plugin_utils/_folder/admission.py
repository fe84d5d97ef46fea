# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides whether this control node may change an environment, and takes the lock. ownership.py, old_folder.py and runner.py have the rules."""

import glob
import os
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._folder import comparison, environment_id, ownership
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.backup_folder import read_backup_settings
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.changed_files import list_files
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFileError, ControlNodeFiles
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.inspection import inspect_control_node
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.job import find_runner, lasting_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.lock import lock_environment
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.old_folder import INCIDENT_PLAYBOOKS, Verdict
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.runner import LastingFile
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.inventory import describe_several_inventories
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import NOTHING_CHANGED, refusal

Options = dict[str, t.Any]
# For each host: `rc` 0 and the `output` of the script in _tls_files, or a `msg`.
HostResults = t.Mapping[str, t.Mapping[str, t.Any]]

# Up to release 0.5.0, a run left this note in place of the certificate of a CA that had moved. The path of the CA follows.
CA_MOVED_NOTE = b"This is no certificate. The CA of this environment is in "
# The actions _control_node and _certificate replace these, and add those of PkiAction.describe_folder.
DEFAULTS: Options = {
    **dict.fromkeys(("watching", "first", "known", "always_writes", "recipients", "reused"), ()),
    **dict.fromkeys(("needs_passphrase", "is_new", "makes_backup", "is_compared", "may_replace_passphrase", "check_mode"), False),
    **dict.fromkeys(("passphrase_file", "backup_dir", "removed_host")),
    "uses_ca": True,
    "playbook": "control_node",
    "earlier": {},
    "shares": {},
}


def admit_host(options: Options, files: ControlNodeFiles, results: HostResults) -> Options:
    """Return a refusal, or the warnings of the lock."""
    return admit_run(options, files, results, begins_run=False)


def admit_run(options: Options, files: ControlNodeFiles, results: HostResults, *, begins_run: bool = True) -> Options:
    """Return a refusal, or what later plays need:

    known                 The fingerprints of the CAs that this run may replace on hosts.
    playbook              The playbook, or the incident of which it is a step.
    notes                 In what the folder is old, and which steps the run skips.
    listing               The folder's files at the start of the run.
    newer_cas, newer_crl  The CAs that all hosts trust, or None, and the hosts' revoked certificates, or "", if the folder's are old.
    history               The history of the backups, as far as the folder and the hosts know it. The `history_holders` have it.
    """
    options = DEFAULTS | options
    # An incident may run other playbooks as its steps.
    playbook = options["earlier"]["playbook"] if options["earlier"].get("playbook") in INCIDENT_PLAYBOOKS else options["playbook"]
    _refuse_wrong_folder(options, files, options["inventories"])
    found = {name: ownership.parse_host_contents(each["output"]) for name, each in results.items() if each.get("rc") == 0}
    found.pop(options["removed_host"], None)  # it may be in other hands
    compared = comparison.compare_with_hosts(playbook, options, files, {} if options["is_compared"] else found)
    shared = _find_other_environments(options, found)
    shared_notes = [f"SHARED FOLDER: {shared[0]} ({environment_id.GUIDE})"] if shared else []
    if playbook == "status":
        return {"notes": [*shared_notes, *compared.verdict.notes]}
    verdict = _check_ownership(options, files, results, compared) if options["uses_ca"] else ownership.HostOwnershipVerdict([])
    if refused := _find_refusal(options, files, verdict.refusals, [] if playbook in INCIDENT_PLAYBOOKS else shared, compared.verdict):
        return refused
    locked = {} if options["check_mode"] else lock_environment(options["control_dir"], options["pki_dir"])
    if locked.get("failed") or not begins_run:
        return locked
    warnings = [*locked.get("warnings", ()), *shared_notes, *compared.verdict.notes, *read_backup_settings(options).warnings]
    return {"known": list(verdict.known), "playbook": playbook, **_begin_run(options, compared, found), "warnings": warnings}


def _begin_run(options: Options, compared: comparison.Comparison, found: comparison.HostFiles) -> Options:
    earlier, old_parts = options["earlier"], compared.verdict.old_parts
    return {
        "notes": list(dict.fromkeys([*earlier.get("notes", ()), *compared.verdict.notes])),
        "listing": earlier.get("listing") or list_files(options["pki_dir"], options["backup_dir"], options["passphrase_file"]),
        "newer_cas": comparison.list_common_cas(compared.hosts, found) if "ca" in old_parts else None,
        "newer_crl": comparison.find_newest_crl(compared.hosts, found) if old_parts & {"ca", "crl"} else "",
        "history": compared.history,
        "history_holders": comparison.list_history_holders(compared.history, found),
    }


def _find_other_environments(options: Options, found: comparison.HostFiles) -> list[str]:
    # The host of Prometheus may be a server of another environment.
    on_servers = {name: found[name] for name in options["servers"] if name in found}
    return environment_id.shared_folder_errors(options["backup_dir"], comparison.list_environment_ids(on_servers)) if options["backup_dir"] else []


def _check_ownership(
    options: Options, files: ControlNodeFiles, results: t.Mapping[str, t.Any], compared: comparison.Comparison
) -> ownership.HostOwnershipVerdict:
    # A host whose history has one of our CAs is ours, even if a colleague has replaced the CA since.
    newer = [digest for host in compared.hosts for digest in host.state.trusted] if "ca" in compared.verdict.old_parts else []
    node = inspect_control_node(options | {"known": [*options["known"], *newer]}, files)
    hosts = [
        _parse_host_result(name, each, is_monitoring_only=name in options["watching"], is_first=name in options["first"]) for name, each in results.items()
    ]
    return ownership.check_host_ownership(node, hosts)


def _find_refusal(options: Options, files: ControlNodeFiles, not_ours: t.Sequence[str], shared: t.Sequence[str], folder: Verdict) -> Options | None:
    """The first line of `not_ours` is a heading."""
    if not_ours:
        hints = [*_unmounted_hints(options["pki_dir"]), *describe_several_inventories(options["inventories"])]
        return refusal([*not_ours[1:], *hints], not_ours[0])
    if shared:
        return refusal(shared, f"{environment_id.HEADING}: {NOTHING_CHANGED}")
    if folder.refusals:
        return refusal(folder.refusals, f"{folder.heading}: {NOTHING_CHANGED}")
    errors = lasting_errors(_files_to_write(options), files.has_password)
    return refusal(errors) if errors else None


def _files_to_write(options: Options) -> list[LastingFile]:
    """The files that this run is expected to write, and that must not get lost. A run that finds all of them may read them from anywhere."""
    pki, backups, passphrase, always = options["pki_dir"], options["backup_dir"], options["passphrase_file"], options["always_writes"]
    wanted = []
    if options["uses_ca"] and not os.path.exists(f"{pki}/{options['authorities'][0]}.pem"):
        wanted.append(LastingFile("the key of the CA", pki, is_secret=not os.path.exists(f"{pki}/ca.key")))
    elif options["uses_ca"] and "ca" in always:
        wanted.append(LastingFile("changes to the CA", pki))
    if passphrase and options["makes_backup"] and not os.path.exists(passphrase):
        wanted.append(LastingFile("the passphrase of the backups", passphrase, is_secret=True))
    if backups and ("backup" in always or (options["makes_backup"] and not glob.glob(f"{glob.escape(backups)}/*.age"))):
        wanted.append(LastingFile("the backups", backups))
    return wanted


def _unmounted_hints(pki_dir: str) -> list[str]:
    """In a job, the usual reason for missing files is that the volume is not mounted."""
    runner = find_runner()
    reason = runner.why_not_lasting(os.path.realpath(pki_dir)) if runner and not os.path.exists(pki_dir) else ""
    return [f"in this job of {runner.name}, {pki_dir} {reason}: mount the volume with the files (docs/operations/awx.md)"] if runner and reason else []


def _refuse_wrong_folder(options: Options, files: ControlNodeFiles, inventories: t.Sequence[str]) -> None:
    if not options["uses_ca"]:
        return
    directory = options["control_dir"]
    if ownership.is_read_as_inventory(directory, filter(os.path.isdir, inventories)):
        raise ControlNodeFileError(
            f"Ansible reads {directory} as a part of the inventory, with the passphrase in it: move it to a hidden folder, such as"
            f" {os.path.join(os.path.dirname(directory), '.holdfast')}, and set sso_control_dir to that"
        )
    _refuse_if_ca_moved(files, f"{options['pki_dir']}/ca.pem", options["environment"])


def _refuse_if_ca_moved(files: ControlNodeFiles, path: str, environment: str) -> None:
    content = files.read(path) if os.path.exists(path) else b""
    if content.startswith(CA_MOVED_NOTE):
        folder = os.path.dirname(os.fsdecode(content.splitlines()[0][len(CA_MOVED_NOTE) :]))
        raise ControlNodeFileError(
            f"refused: the files of environment {environment} were moved to {folder}. Next: set sso_control_dir to that"
            f" folder. If these hosts are another environment, give it another name in sso_environment. If the old one is gone, delete {path}"
        )


def _parse_host_result(name: str, result: t.Mapping[str, t.Any], **flags: t.Any) -> ownership.HostTrust:
    if result.get("rc") != 0:
        return ownership.HostTrust(name, unreachable_reason=str(result.get("msg") or "it does not answer").strip(), **flags)
    return ownership.HostTrust.from_output(name, str(result["output"]), **flags)
