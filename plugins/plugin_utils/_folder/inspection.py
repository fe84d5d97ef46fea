# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Finds out which of the environment's files this control node has, and whether this run can use them."""

from __future__ import annotations

import glob
import os
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._folder import ownership
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.ca_history import read_ca_fingerprints, read_known_cas
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFileError, ControlNodeFiles
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca
lazy from cryptography import x509


def inspect_control_node(options: dict[str, t.Any], files: ControlNodeFiles) -> ownership.ControlNodePki:
    """`options` are those of admission.py."""
    directory, passphrase = options["pki_dir"], options["passphrase_file"]
    required = [f"{directory}/{name}.{kind}" for name in options["authorities"] for kind in ("pem", "key")]
    known = read_known_cas(files, directory).union(options["known"])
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
            f"{path} is damaged. After a conflict in git, keep the version of the colleague who has changed the hosts last. If a server was"
            " revoked only in the other one, put it into the inventory again, and run remove_server.yml once more"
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
                digests = read_ca_fingerprints(files, path)
            except ControlNodeFileError, ValueError:
                continue  # it belongs to another environment, and does not matter here
            directories.update({digest: os.path.dirname(os.path.dirname(path)) for digest in digests if digest not in known})
    return directories
