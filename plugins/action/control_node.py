# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds out which files of the environment this control node has. plugin_utils/_control_node/ownership.py decides whether they are enough."""

from __future__ import annotations

import glob
import os
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import certificates_in
from ansible_collections.holdfast.sso.plugins.plugin_utils._control_node import ownership
from ansible_collections.holdfast.sso.plugins.plugin_utils._control_node.files import ControlFileError, ControlFiles
from ansible_collections.holdfast.sso.plugins.plugin_utils._local_action import LocalAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca

try:
    from cryptography import x509
except ImportError:  # LocalAction reports the missing package
    x509 = None  # type: ignore[assignment]

# How the note begins that the role pki (tasks/moved.yml) writes in place of a CA's certificate. The path of the CA follows.
NOTE = b"This is no certificate. The CA of this environment is in "


class ActionModule(LocalAction):
    PATHS = ("control_dir", "pki_dir", "passphrase_file")
    SPEC = {
        "environment": {"type": "str", "required": True},
        "control_dir": {"type": "path", "required": True},
        "pki_dir": {"type": "path", "required": True},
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
    }

    def act(self, options: dict[str, t.Any], files: ControlFiles) -> dict[str, t.Any]:
        directory = options["control_dir"]
        if ownership.is_read_as_inventory(directory, filter(os.path.isdir, self._task_vars.get("ansible_inventory_sources") or [])):
            raise ControlFileError(
                f"Ansible reads {directory} as a part of the inventory, with the passphrase in it: move it to a hidden folder, such as"
                f" {os.path.join(os.path.dirname(directory), '.holdfast')}, and set sso_control_dir to that"
            )
        _refuse_note(files, f"{options['pki_dir']}/ca.pem", options["environment"])
        node = self._control_node(options, files)
        found = {name: self._task_vars["hostvars"][name].get("__sso_found") for name in options["hosts"]}
        found.update({each["item"]: each for each in options["left_out"] if "item" in each})
        hosts = [
            _host(name, each, only_watches=name in options["watching"], is_first=name in options["first"]) for name, each in found.items() if each is not None
        ]
        verdict = ownership.judge(node, hosts)
        if verdict.refusals:
            return {"failed": True, "msg": list(verdict.refusals)}
        return {"known": list(verdict.known)}

    @staticmethod
    def _control_node(options: dict[str, t.Any], files: ControlFiles) -> ownership.ControlNode:
        directory, passphrase = options["pki_dir"], options["passphrase_file"]
        wanted = [f"{directory}/{name}.{kind}" for name in options["authorities"] for kind in ("pem", "key")]
        known = {mark for name in ("ca", "ca-new", "former") for mark in _fingerprints(files, f"{directory}/{name}.pem")} | set(options["known"])
        unusable = [fault for name in options["authorities"] for fault in _faults(files, f"{directory}/{name}", options["needs_keys"])]
        if options["needs_passphrase"]:
            unusable += _unreadable(files, passphrase)
        return ownership.ControlNode(
            environment=options["environment"],
            directory=directory,
            known=known,
            has_ca=os.path.exists(wanted[0]),
            missing=[path for path in [*wanted, passphrase] if path and not os.path.exists(path)],
            unusable=unusable,
            others=_others(files, options["control_dir"], known),
            is_new=options["is_new"],
        )


def _refuse_note(files: ControlFiles, path: str, environment: str) -> None:
    content = files.read(path) if os.path.exists(path) else b""
    if content.startswith(NOTE):
        folder = os.path.dirname(os.fsdecode(content.splitlines()[0][len(NOTE) :]))
        raise ControlFileError(
            f"refused, and nothing was changed: the files of environment {environment} were moved to {folder}. Next: set sso_control_dir to that"
            f" folder. If these hosts are another environment, give it another name in sso_environment. If the old one is gone, delete {path}"
        )


def _host(name: str, found: t.Mapping[str, t.Any], **more: bool) -> ownership.Host:
    """Create a `Host` from the registered result of the task that has read the host's files."""
    if found.get("rc") != 0:
        return ownership.Host(name, unseen=str(found.get("msg") or "it does not answer").strip(), **more)
    return ownership.Host.of(name, str(found["stdout"]), **more)


def _fingerprints(files: ControlFiles, path: str) -> list[str]:
    """The fingerprints of the CAs in a file. Empty if the file is missing."""
    if not os.path.exists(path):
        return []
    try:
        return [ownership.fingerprint(each) for each in certificates_in(files.read(path))]
    except ValueError:
        raise ControlFileError(f"{path} is damaged: put back the right version. If it is in git, see whether a conflict was left in it") from None


def _faults(files: ControlFiles, stem: str, needs_key: bool) -> list[str]:
    """Why this run cannot issue certificates with a CA."""
    faults = _unreadable(files, f"{stem}.pem") + (_unreadable(files, f"{stem}.key") if needs_key else [])
    if not faults and needs_key:
        try:
            ca.load(files.read(f"{stem}.pem"), files.read(f"{stem}.key"))
        except ca.AuthorityError as error:
            faults = [f"{stem}.key: {error}"]
    return faults + _faults_of_list(files, f"{stem}.crl")


def _faults_of_list(files: ControlFiles, path: str) -> list[str]:
    """Why PostgreSQL could not read a list of revoked certificates. With such a list, PostgreSQL would let nobody in."""
    if not os.path.exists(path):
        return []
    try:
        x509.load_pem_x509_crl(files.read(path))
    except ControlFileError as error:
        return [str(error)]
    except ValueError:
        return [
            f"{path} is damaged. After a conflict in git, take one of both versions. If a server was revoked only in the other one, put it into the"
            " inventory again, and run remove_server.yml once more"
        ]
    return []


def _unreadable(files: ControlFiles, path: str) -> list[str]:
    if not os.path.exists(path):
        return [f"missing on this control node: {path}"]
    try:
        files.read(path)
    except ControlFileError as error:
        return [str(error)]
    return []


def _others(files: ControlFiles, control_dir: str, known: t.Collection[str]) -> dict[str, str]:
    """The CAs of this control node's other environments, each with its directory."""
    found = {}
    for parent in dict.fromkeys((os.path.dirname(control_dir), os.path.expanduser("~/.config/holdfast"))):
        for path in glob.glob(f"{glob.escape(parent)}/*/pki/ca*.pem"):
            try:
                marks = _fingerprints(files, path)
            except (ControlFileError, ValueError):
                continue  # it belongs to another environment, and does not matter here
            found.update({mark: os.path.dirname(os.path.dirname(path)) for mark in marks if mark not in known})
    return found
