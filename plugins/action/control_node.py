# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Admits a run that changes an environment: this control node must have the environment's files, keep new ones, and get the lock.

plugin_utils/_control_node/ownership.py and runner.py decide.
"""

from __future__ import annotations

import glob
import os
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import load_certificates
from ansible_collections.holdfast.sso.plugins.plugin_utils._control_node import ownership
from ansible_collections.holdfast.sso.plugins.plugin_utils._control_node.files import ControlNodeFileError, ControlNodeFiles
from ansible_collections.holdfast.sso.plugins.plugin_utils._control_node.job import find_runner, lasting_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._control_node.lock import lock_environment
from ansible_collections.holdfast.sso.plugins.plugin_utils._control_node.runner import LastingFile
from ansible_collections.holdfast.sso.plugins.plugin_utils._local_action import ControlNodeAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.ca_files import make_ca
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.names import certificate_name_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._refusal import refusal

try:
    from cryptography import x509
except ImportError:  # ControlNodeAction reports the missing package
    x509 = None  # type: ignore[assignment]

# How the note begins that stands in place of a CA's certificate. The path of the CA follows.
CA_MOVED_NOTE = b"This is no certificate. The CA of this environment is in "


class ActionModule(ControlNodeAction):
    PATH_OPTIONS = ("control_dir", "pki_dir", "default_pki_dir", "passphrase_file", "backup_dir")
    SPEC = {
        "environment": {"type": "str", "required": True},
        "control_dir": {"type": "path", "required": True},
        "pki_dir": {"type": "path", "required": True},
        "default_pki_dir": {"type": "path"},
        "make_ca": {
            "type": "dict",
            "options": {
                "name": {"type": "str", "default": "ca"},
                "days": {"type": "int", "required": True},
                "replace_expired": {"type": "bool", "default": False},
            },
        },
        "authorities": {"type": "list", "elements": "str", "default": ["ca"]},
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
    }

    def execute(self, options: dict[str, t.Any], files: ControlNodeFiles) -> dict[str, t.Any]:
        name_errors = certificate_name_errors(options["hosts"]) if options["make_ca"] else []
        if name_errors:
            return refusal(name_errors)
        verdict = self._check_ownership(options, files) if options["uses_ca"] else ownership.HostOwnershipVerdict([])
        if verdict.refusals:
            return refusal([*verdict.refusals[1:], *_unmounted_hints(options["pki_dir"])], verdict.refusals[0])
        if errors := lasting_errors(_files_to_write(options), files.has_password):
            return refusal(errors)
        locked = {} if self._task.check_mode else lock_environment(options["control_dir"], options["pki_dir"])
        if locked.get("failed"):
            return locked
        made = self._make_ca(options, files) if options["make_ca"] else {}
        result = made or {"known": list(verdict.known)}
        return {**result, **locked, "changed": _leave_note(options, files, self._task.check_mode) or bool(made)}

    def _make_ca(self, options: dict[str, t.Any], files: ControlNodeFiles) -> dict[str, t.Any]:
        wanted = options["make_ca"]
        stem = f"{options['pki_dir']}/{wanted['name']}"
        try:
            return make_ca(files, stem, options["environment"], wanted["days"], replace_expired=wanted["replace_expired"], check_mode=self._task.check_mode)
        except ca.CaError as error:
            raise ControlNodeFileError(f"{stem}: {error}") from None

    def _check_ownership(self, options: dict[str, t.Any], files: ControlNodeFiles) -> ownership.HostOwnershipVerdict:
        directory = options["control_dir"]
        if ownership.is_read_as_inventory(directory, filter(os.path.isdir, self._task_vars.get("ansible_inventory_sources") or [])):
            raise ControlNodeFileError(
                f"Ansible reads {directory} as a part of the inventory, with the passphrase in it: move it to a hidden folder, such as"
                f" {os.path.join(os.path.dirname(directory), '.holdfast')}, and set sso_control_dir to that"
            )
        _refuse_if_ca_moved(files, f"{options['pki_dir']}/ca.pem", options["environment"])
        node = self._inspect_control_node(options, files)
        results = {name: self._task_vars["hostvars"][name].get("__sso_found") for name in options["hosts"]}
        results.update({each["item"]: each for each in options["left_out"] if "item" in each})
        hosts = [
            _parse_host_result(name, each, is_monitoring_only=name in options["watching"], is_first=name in options["first"])
            for name, each in results.items()
            if each is not None and not each.get("skipped")
        ]
        return ownership.check_host_ownership(node, hosts)

    @staticmethod
    def _inspect_control_node(options: dict[str, t.Any], files: ControlNodeFiles) -> ownership.ControlNodePki:
        directory, passphrase = options["pki_dir"], options["passphrase_file"]
        required = [f"{directory}/{name}.{kind}" for name in options["authorities"] for kind in ("pem", "key")]
        known = {digest for name in ("ca", "ca-new", "former") for digest in _read_ca_fingerprints(files, f"{directory}/{name}.pem")} | set(options["known"])
        unusable = [error for name in options["authorities"] for error in _unusable_ca_errors(files, f"{directory}/{name}", options["needs_keys"])]
        if options["needs_passphrase"]:
            unusable += _unreadable_file_errors(files, passphrase)
        return ownership.ControlNodePki(
            environment=options["environment"],
            directory=directory,
            known=known,
            has_ca=os.path.exists(required[0]),
            missing=[path for path in [*required, passphrase] if path and not os.path.exists(path)],
            unusable=unusable,
            others=_other_environments_cas(files, options["control_dir"], known),
            is_new=options["is_new"],
        )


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


def _leave_note(options: dict[str, t.Any], files: ControlNodeFiles, check_mode: bool) -> bool:
    """If only sso_control_dir says where the CA is, leave a note in the default folder. Returns whether that is a change.

    The oldest playbooks do not know sso_control_dir. If they find no CA in the default folder, they make one and give it to every host. They
    stop if they find a file ca.pem without a key.
    """
    if find_runner() or not options["uses_ca"]:
        return False  # the home directory of a job does not last
    directory, default = options["pki_dir"], options["default_pki_dir"]
    has_moved = default and directory == f"{options['control_dir']}/pki" and os.path.realpath(default) != os.path.realpath(directory)
    if not has_moved or not os.path.isfile(f"{directory}/{options['authorities'][0]}.pem") or os.path.exists(f"{default}/ca.pem"):
        return False
    reason = "This file stops playbooks that would make a second CA here. See docs/operations/control-node.md of the collection holdfast.sso."
    try:
        if not check_mode:
            files.write_public(f"{default}/ca.pem", CA_MOVED_NOTE + os.fsencode(f"{directory}\n{reason}\n"))
    except ControlNodeFileError:
        return False  # other playbooks cannot make a CA there either
    return True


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


def _read_ca_fingerprints(files: ControlNodeFiles, path: str) -> list[str]:
    """The fingerprints of the CAs in a file. Empty if the file is missing."""
    if not os.path.exists(path):
        return []
    try:
        return [ownership.certificate_fingerprint(each) for each in load_certificates(files.read(path))]
    except ValueError:
        raise ControlNodeFileError(f"{path} is damaged: put back the right version. If it is in git, see whether a conflict was left in it") from None


def _unusable_ca_errors(files: ControlNodeFiles, stem: str, needs_key: bool) -> list[str]:
    """Why this run cannot issue certificates with a CA."""
    errors = _unreadable_file_errors(files, f"{stem}.pem") + (_unreadable_file_errors(files, f"{stem}.key") if needs_key else [])
    if not errors and needs_key:
        try:
            ca.load_ca(files.read(f"{stem}.pem"), files.read(f"{stem}.key"))
        except ca.CaError as error:
            errors = [f"{stem}.key: {error}"]
    return errors + _crl_errors(files, f"{stem}.crl")


def _crl_errors(files: ControlNodeFiles, path: str) -> list[str]:
    """Why PostgreSQL could not read a list of revoked certificates. With such a list, PostgreSQL would let nobody in."""
    if not os.path.exists(path):
        return []
    try:
        x509.load_pem_x509_crl(files.read(path))
    except ControlNodeFileError as error:
        return [str(error)]
    except ValueError:
        return [
            f"{path} is damaged. After a conflict in git, keep either version. If a server was revoked only in the other one, put it into the"
            " inventory again, and run remove_server.yml once more"
        ]
    return []


def _unreadable_file_errors(files: ControlNodeFiles, path: str) -> list[str]:
    if not os.path.exists(path):
        return [f"missing on this control node: {path}"]
    try:
        files.read(path)
    except ControlNodeFileError as error:
        return [str(error)]
    return []


def _other_environments_cas(files: ControlNodeFiles, control_dir: str, known: t.Collection[str]) -> dict[str, str]:
    """The CAs of this control node's other environments, each with its directory."""
    directories = {}
    for parent in dict.fromkeys((os.path.dirname(control_dir), os.path.expanduser("~/.config/holdfast"))):
        for path in glob.glob(f"{glob.escape(parent)}/*/pki/ca*.pem"):
            try:
                digests = _read_ca_fingerprints(files, path)
            except (ControlNodeFileError, ValueError):
                continue  # it belongs to another environment, and does not matter here
            directories.update({digest: os.path.dirname(os.path.dirname(path)) for digest in digests if digest not in known})
    return directories
