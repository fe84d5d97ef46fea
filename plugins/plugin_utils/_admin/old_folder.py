# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Reads the folder in which release 0.5.0 kept the CA and the passphrase, so that the servers can take it over. It changes nothing there."""

import contextlib
import dataclasses
import json
import pathlib
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.masking import hide_in_output
from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import load_certificates
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin import records
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.protection import protect
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.state import Authority, State
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.backups import list_escrows
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFileError, ControlNodeFiles
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.openers import list_passphrase_files
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.passphrase_check import list_passphrases, passes_check
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.places import Places
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca

# Release 0.5.0 wrote these to the servers. docs/reference/formats.md describes them.
BACKUP_HISTORY = "/etc/ssod/backup-history.json"
CA_HISTORY = "ca-history.json"
# A run left this note in place of the certificate of a CA that had moved. The path of the CA follows.
CA_MOVED_NOTE = b"This is no certificate. The CA of this environment is in "
PULL = "next: get the newest folder, with `git pull` or from the colleague who has run a playbook last (docs/operations/upgrade.md)"

Document = t.Mapping[str, t.Any]


def has_ca(files: ControlNodeFiles, places: Places) -> bool:
    """Raises ControlNodeFileError if the folder has moved."""
    path = f"{places.pki_dir}/ca.pem"
    if (content := _read_if_exists(files, path)).startswith(CA_MOVED_NOTE):
        folder = pathlib.Path(content.splitlines()[0].removeprefix(CA_MOVED_NOTE).decode(errors="replace")).parent
        raise ControlNodeFileError(f"the files of environment {places.environment} were moved to {folder}: set sso_control_dir to that, or delete {path}")
    return files.exists(f"{places.pki_dir}/ca.key") or (bool(content) and files.exists(f"{places.pki_dir}/ca-new.key"))


def read_authorities(files: ControlNodeFiles, places: Places) -> State:
    """Return a state with the folder's CAs, without their keys."""
    step = _read_if_exists(files, f"{places.pki_dir}/rollover").decode(errors="replace").strip()
    present, following, former = (_read_certificates(files, f"{places.pki_dir}/{name}.pem") for name in ("ca", "ca-new", "former"))
    if step not in ("", "trust", "issue", "drop") or not present or (step and not following):
        raise ControlNodeFileError(f"{places.pki_dir} lacks ca.pem or ca-new.pem, or its file rollover is damaged: put back the right version")
    authorities = list(map(Authority, dict.fromkeys([*present[:1], *(following[:1] if step else ())])))
    return State(authorities=authorities, step=step, former=former if step else [*former, *following])


def add_keys(files: ControlNodeFiles, places: Places, state: State) -> State:
    keys = [_read_if_exists(files, f"{places.pki_dir}/{name}.key") for name in ("ca", "ca-new")]

    def find_key(authority: Authority) -> Authority:
        for key in keys:
            with contextlib.suppress(ca.CaError):
                ca.load_ca(authority.pem.encode(), key)
                return Authority(authority.pem, key.decode())
        return authority

    return dataclasses.replace(state, authorities=list(map(find_key, state.authorities)))


def read_records(places: Places) -> list[tuple[str, str]]:
    """Return the kind and the content of each record. Those that this user may not read are left out."""
    found, paths = [], [(records.PROGRAM, path) for path in pathlib.Path(places.program_dir).glob("*/client.pem")]
    for kind, pattern in {records.HOST: "issued/*.pem", records.PROGRAM: "issued/programs/*.pem", records.CRL: "ca*.crl"}.items():
        paths += [(kind, path) for path in pathlib.Path(places.pki_dir).glob(pattern)]
    for kind, path in paths:
        with contextlib.suppress(OSError):
            found.append((kind, path.read_text(encoding="utf-8", errors="replace")))
    return found


def read_passphrases(files: ControlNodeFiles, places: Places) -> tuple[str, tuple[str, ...]]:
    """Return the present passphrase or "", and the earlier ones. They keep their blanks, because the backups have them."""
    present, *kept = (list_passphrases(_read_if_exists(files, path)) for path in list_passphrase_files(places))
    found = list(dict.fromkeys([*present, *(each for one in kept for each in one)]))
    hide_in_output(found)
    return (found[0], tuple(found[1:])) if present else ("", tuple(found))


def find_history(texts: t.Iterable[str]) -> Document:
    """Return the longest history of the backups among the servers' files, or an empty one."""
    histories: list[Document] = [{"environment_id": "", "periods": []}]
    for text in texts:
        with contextlib.suppress(ValueError, LookupError, TypeError):
            document = json.loads(text)
            periods = [
                {"recipients": list(map(str, each["recipients"])), "check": str(each["check"]), "backups": list(each["backups"])}
                for each in document["periods"]
            ]
            histories.append({"environment_id": document["environment_id"], "periods": periods})
    return max(histories, key=lambda history: sum(len(each["backups"]) for each in history["periods"]))


def add_protection(places: Places, state: State, history: Document) -> State:
    escrows = {each["recipient"]: each for each in list_escrows(places.backup_dir)}
    for period in history["periods"]:
        state = protect(state, period["recipients"], next((escrows[each] for each in period["recipients"] if each in escrows), {}))
    return state


def ca_errors(files: ControlNodeFiles, places: Places, state: State, hosts: t.Mapping[str, t.Mapping[str, str]]) -> list[str]:
    """Return why the folder's CAs are older than the hosts'. `hosts` has the files of each host, by path."""
    own = _read_change_time(_read_if_exists(files, f"{places.pki_dir}/{CA_HISTORY}").decode(errors="replace"))

    def is_newer(path: str, text: str) -> bool:
        if path.endswith("/ca.pem"):
            return not set(load_certificates(text.encode())) <= set(state.known)
        return path.endswith(CA_HISTORY) and _read_change_time(text) > own

    newer = [name for name, found in hosts.items() if any(is_newer(*each) for each in found.items())]
    return [f"{', '.join(newer)}: a CA or a step of its replacement is in use there, and {places.pki_dir} lacks it"] if newer else []


def read_ca_change_time(hosts: t.Mapping[str, t.Mapping[str, str]]) -> str:
    return max((_read_change_time(text) for found in hosts.values() for path, text in found.items() if path.endswith(CA_HISTORY)), default="")


def passphrase_errors(files: ControlNodeFiles, places: Places, history: Document) -> list[str]:
    """Return why the folder's passphrase is not that of the newest backup."""
    if not history["periods"] or (newest := history["periods"][-1])["recipients"]:
        return []
    if not files.exists(places.passphrase_file):
        return [f"the backups have a passphrase, and {places.passphrase_file} is missing. If nobody has it, add -e sso_backup_new_passphrase=true"]
    if not newest["check"] or any(passes_check(each, newest["check"]) for each in list_passphrases(files.read(places.passphrase_file))):
        return []
    return [f"{places.passphrase_file} does not open the newest backup. It is old, or has a typing error, or a blank too many or too few"]


def _read_change_time(text: str) -> str:
    with contextlib.suppress(ValueError, LookupError, TypeError):
        return str(json.loads(text)["changed_at"])
    return ""


def _read_certificates(files: ControlNodeFiles, path: str) -> list[str]:
    try:
        return list(map(ca.certificate_to_pem, load_certificates(_read_if_exists(files, path))))
    except ValueError:
        raise ControlNodeFileError(f"{path} is damaged: put back the right version. If it is in git, see whether a conflict was left in it") from None


def _read_if_exists(files: ControlNodeFiles, path: str) -> bytes:
    return files.read(path) if files.exists(path) else b""
