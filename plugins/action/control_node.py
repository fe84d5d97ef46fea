# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Admits a run that changes an environment: this control node must have the environment's newest files, keep new ones, and get the lock.

plugin_utils/_folder/ownership.py, old_folder.py and runner.py decide.
"""

from __future__ import annotations

import glob
import os
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.local_action import ControlNodeAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder import comparison, environment_id, ownership
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.backup_folder import PROTECTION_SPEC, read_backup_settings
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.ca_files import make_ca
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.changed_files import list_files
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFileError, ControlNodeFiles
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.inspection import inspect_control_node
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.job import find_runner, lasting_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.lock import lock_environment
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.old_folder import INCIDENT_PLAYBOOKS, Verdict
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.runner import LastingFile
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import NOTHING_CHANGED, refusal
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.names import certificate_name_errors

# Up to release 0.5.0, a run left this note in place of the certificate of a CA that had moved. The path of the CA follows.
CA_MOVED_NOTE = b"This is no certificate. The CA of this environment is in "


class ActionModule(ControlNodeAction):
    PATH_OPTIONS = ("control_dir", "pki_dir", "passphrase_file", "backup_dir")
    SPEC = {
        "environment": {"type": "str", "required": True},
        "control_dir": {"type": "path", "required": True},
        "pki_dir": {"type": "path", "required": True},
        "make_ca": {
            "type": "dict",
            "options": {
                "name": {"type": "str", "default": "ca"},
                "days": {"type": "int", "required": True},
                "replace_expired": {"type": "bool", "default": False},
            },
        },
        "authorities": {"type": "list", "elements": "str", "default": ["ca"]},
        "issuer": {"type": "str", "default": "ca"},
        "hosts": {"type": "list", "elements": "str", "required": True},
        "left_out": {"type": "list", "elements": "dict", "default": []},
        "watching": {"type": "list", "elements": "str", "default": []},
        "first": {"type": "list", "elements": "str", "default": []},
        "known": {"type": "list", "elements": "str", "default": []},
        "passphrase_file": {"type": "path"},
        "needs_keys": {"type": "bool", "default": True},
        "needs_passphrase": {"type": "bool", "default": False},
        "is_new": {"type": "bool", "default": False},
        "uses_ca": {"type": "bool", "default": True},
        "backup_dir": {"type": "path"},
        "makes_backup": {"type": "bool", "default": False},
        "always_writes": {"type": "list", "elements": "str", "choices": ["ca", "backup"], "default": []},
        "playbook": {"type": "str", "default": "control_node"},
        "earlier": {"type": "dict", "default": {}},
        "is_compared": {"type": "bool", "default": False},
        "removed_host": {"type": "str"},
        **PROTECTION_SPEC,
    }

    def execute(self, options: dict[str, t.Any], files: ControlNodeFiles) -> dict[str, t.Any]:
        name_errors = certificate_name_errors(options["hosts"]) if options["make_ca"] else []
        if name_errors:
            return refusal(name_errors)
        # An incident may run other playbooks as its steps.
        playbook = options["earlier"]["playbook"] if options["earlier"].get("playbook") in INCIDENT_PLAYBOOKS else options["playbook"]
        _refuse_wrong_folder(options, files, self._task_vars.get("ansible_inventory_sources") or [])
        results = self._collect_host_results(options)
        found = {name: ownership.parse_host_contents(each["stdout"]) for name, each in results.items() if each.get("rc") == 0}
        found.pop(options["removed_host"], None)  # it may be in other hands
        compared = comparison.compare_with_hosts(playbook, options, files, {} if options["is_compared"] else found)
        shared = self._find_other_environments(options, found)
        shared_notes = [f"SHARED FOLDER: {shared[0]} ({environment_id.GUIDE})"] if shared else []
        if playbook == "status":
            return {"notes": [*shared_notes, *compared.verdict.notes]}
        verdict = self._check_ownership(options, files, results, compared) if options["uses_ca"] else ownership.HostOwnershipVerdict([])
        if refused := _find_refusal(options, files, verdict.refusals, [] if playbook in INCIDENT_PLAYBOOKS else shared, compared.verdict):
            return refused
        locked = {} if self._task.check_mode else lock_environment(options["control_dir"], options["pki_dir"])
        if locked.get("failed"):
            return locked
        if options["make_ca"]:
            made = self._make_ca(options, files)
            return {**(made or {"known": list(verdict.known)}), **locked, "changed": bool(made)}
        warnings = [*locked.get("warnings", ()), *shared_notes, *compared.verdict.notes, *read_backup_settings(options).warnings]
        return {"known": list(verdict.known), "playbook": playbook, **locked, **self._begin_run(options, compared, found), "warnings": warnings}

    def _begin_run(self, options: dict[str, t.Any], compared: comparison.Comparison, found: comparison.HostFiles) -> dict[str, t.Any]:
        """The results that later plays need."""
        earlier, old_parts = options["earlier"], compared.verdict.old_parts
        return {
            "changed": False,
            "notes": list(dict.fromkeys([*earlier.get("notes", ()), *compared.verdict.notes])),
            "listing": earlier.get("listing") or list_files(options["pki_dir"], options["backup_dir"], options["passphrase_file"]),
            "newer_cas": comparison.list_common_cas(compared.hosts, found) if "ca" in old_parts else None,
            "newer_crl": comparison.find_newest_crl(compared.hosts, found) if old_parts & {"ca", "crl"} else "",
            "history": compared.history,
            "history_holders": comparison.list_history_holders(compared.history, found),
        }

    def _find_other_environments(self, options: dict[str, t.Any], found: comparison.HostFiles) -> list[str]:
        # The host of Prometheus may be a server of another environment.
        on_servers = {name: found[name] for name in self._task_vars["groups"].get("sso_servers", ()) if name in found}
        return environment_id.shared_folder_errors(options["backup_dir"], comparison.list_environment_ids(on_servers)) if options["backup_dir"] else []

    def _collect_host_results(self, options: dict[str, t.Any]) -> dict[str, t.Any]:
        results = {name: self._task_vars["hostvars"][name].get("__sso_found") for name in options["hosts"]}
        results.update({each["item"]: each for each in options["left_out"] if "item" in each})
        return {name: each for name, each in results.items() if each is not None and not each.get("skipped")}

    def _make_ca(self, options: dict[str, t.Any], files: ControlNodeFiles) -> dict[str, t.Any]:
        wanted = options["make_ca"]
        stem = f"{options['pki_dir']}/{wanted['name']}"
        try:
            return make_ca(files, stem, options["environment"], wanted["days"], replace_expired=wanted["replace_expired"], check_mode=self._task.check_mode)
        except ca.CaError as error:
            raise ControlNodeFileError(f"{stem}: {error}") from None

    def _check_ownership(
        self, options: dict[str, t.Any], files: ControlNodeFiles, results: t.Mapping[str, t.Any], compared: comparison.Comparison
    ) -> ownership.HostOwnershipVerdict:
        # A host whose history has one of our CAs is ours, even if a colleague has replaced the CA since.
        newer = [digest for host in compared.hosts for digest in host.state.trusted] if "ca" in compared.verdict.old_parts else []
        node = inspect_control_node(options | {"known": [*options["known"], *newer]}, files)
        hosts = [
            _parse_host_result(name, each, is_monitoring_only=name in options["watching"], is_first=name in options["first"]) for name, each in results.items()
        ]
        return ownership.check_host_ownership(node, hosts)


def _find_refusal(
    options: dict[str, t.Any], files: ControlNodeFiles, not_ours: t.Sequence[str], shared: t.Sequence[str], folder: Verdict
) -> dict[str, t.Any] | None:
    """The first line of `not_ours` is a heading."""
    if not_ours:
        return refusal([*not_ours[1:], *_unmounted_hints(options["pki_dir"])], not_ours[0])
    if shared:
        return refusal(shared, f"{environment_id.HEADING}: {NOTHING_CHANGED}")
    if folder.refusals:
        return refusal(folder.refusals, f"{folder.heading}: {NOTHING_CHANGED}")
    errors = lasting_errors(_files_to_write(options), files.has_password)
    return refusal(errors) if errors else None


def _files_to_write(options: dict[str, t.Any]) -> list[LastingFile]:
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


def _refuse_wrong_folder(options: dict[str, t.Any], files: ControlNodeFiles, inventories: t.Sequence[str]) -> None:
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


def _parse_host_result(name: str, result: t.Mapping[str, t.Any], **flags: bool) -> ownership.HostTrust:
    """Create a `HostTrust` from the registered result of the task that has read the host's files."""
    if result.get("rc") != 0:
        return ownership.HostTrust(name, unreachable_reason=str(result.get("msg") or "it does not answer").strip(), **flags)
    return ownership.HostTrust.from_output(name, str(result["stdout"]), **flags)
