# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""What one run knows of the environment's state, and what the servers still lack of it. The workers of the run share it through a file.

That file has only ciphertext and public data. Each action decrypts the state for itself, in memory.
"""

import contextlib
import dataclasses
import functools
import hashlib
import json
import os
import time
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._host.files import sync_path
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin import directory, lease, old_folder
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.backup_record import BackupRecord, parse_backup_record, run_backup_dir
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.state import State, find_header_line, name_mark, open_state, seal_state
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.admin_key import AdminKey, format_key, name_next_key, read_key
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFileError, ControlNodeFiles
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.job import find_runner
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.places import Places
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.turns import take_turn
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import NOTHING_CHANGED


class Refused(Exception):
    def __init__(self, reasons: t.Iterable[str], heading: str = NOTHING_CHANGED) -> None:
        super().__init__(heading)
        self.reasons, self.heading = list(reasons), heading


def refuse(reasons: t.Sequence[str], heading: str = NOTHING_CHANGED) -> None:
    if reasons:
        raise Refused(reasons, heading)


@dataclasses.dataclass(kw_only=True)
class Session:
    files: ControlNodeFiles
    # The fields of Places. They are empty until the run is admitted.
    paths: dict[str, t.Any] = dataclasses.field(default_factory=dict)
    playbook: str = ""
    has_key: bool = False
    is_locked: bool = False
    # All servers in the order of the lease, and why some have not answered.
    servers: list[str] = dataclasses.field(default_factory=list)
    silent: dict[str, str] = dataclasses.field(default_factory=dict)
    # For each server that answers, the digest of each of its files. For the state, it also has the first line.
    stored: dict[str, dict[str, str]] = dataclasses.field(default_factory=dict)
    # The newest state, and the highest number that any copy has.
    sealed: str = ""
    number: int = 0
    # The servers that must get that state before anybody uses it. With `has_next_key`, admin.key.new opens it.
    required: list[str] = dataclasses.field(default_factory=list)
    has_next_key: bool = False
    # If the servers have no state yet: the first one without its keys, the id that it must keep, whether its key gets a passphrase,
    # and why it cannot be stored.
    draft: dict[str, t.Any] = dataclasses.field(default_factory=dict)
    draft_id: str = ""
    drafts_passphrase: bool = False
    obstacles: list[str] = dataclasses.field(default_factory=list)
    is_from_old_folder: bool = False
    records: dict[str, str] = dataclasses.field(default_factory=dict)
    # The backup records that servers have, and the one that they should have.
    backups: list[str] = dataclasses.field(default_factory=list)
    backup: str = ""
    # Only these get it. A removed server may still be in the inventory, and may have seen the passphrase.
    backup_keepers: list[str] = dataclasses.field(default_factory=list)
    # The fingerprints of the CAs that this run may replace on hosts, beside those of the state.
    replaceable: list[str] = dataclasses.field(default_factory=list)

    @property
    def places(self) -> Places:
        return Places(**self.paths)

    @property
    def key_file(self) -> str:
        return name_next_key(self.places.key_file) if self.has_next_key else self.places.key_file

    @functools.cached_property
    def key(self) -> AdminKey | None:
        """The key of the newest state. None while there is only a draft."""
        return read_key(self.files, self.key_file) if self.sealed else None

    @property
    def state(self) -> State:
        if not self.sealed:
            draft = State.from_document(self.draft) if self.draft else State()
            return old_folder.add_keys(self.files, self.places, draft) if self.is_from_old_folder else draft
        if self.key is None or (state := open_state(self.sealed, self.key)) is None:
            raise ControlNodeFileError(f"{self.key_file} has changed during this run: run this again")
        return state

    @property
    def passphrase(self) -> str:
        """The passphrase for new backups, or ""."""
        if self.key:
            return self.key.passphrase
        return old_folder.read_passphrases(self.files, self.places)[0] if self.is_from_old_folder else ""

    @property
    def has_passphrase(self) -> bool:
        """Whether there is one, or the first admin key will have one."""
        return bool(self.passphrase) or (self.drafts_passphrase and not (self.sealed or self.obstacles))

    def list_backups(self) -> list[BackupRecord]:
        """Return the backups that a run has verified with the present key and recipients, the newest last."""
        key, recipients, candidates = self.key, self.state.recipients, filter(None, map(parse_backup_record, self.backups))
        verified = [each for each in candidates if key and each.tag == each.make_tag(key, recipients)]
        return sorted(verified, key=lambda each: json.loads(each.about).get("made_at", ""))

    def find_backup(self, sha256: str) -> BackupRecord | None:
        return next((each for each in self.list_backups() if each.sha256 == sha256), None)

    def use_backup(self, record: BackupRecord, *, may_write: bool) -> str:
        """Make this the backup that the servers get, and return its path on the control node. A job may have no folder to write to."""
        self.backup, self.backups = record.format(), sorted({*self.backups, record.format()})
        path, kept = record.write_to(self.files, run_backup_dir()), os.path.join(self.places.backup_dir, record.name)
        try:
            return record.write_to(self.files, self.places.backup_dir) if may_write else kept if self.files.exists(kept) else path
        except ControlNodeFileError:
            if find_runner():
                return path
            raise

    def missing_server_errors(self) -> list[str]:
        """Return why the state cannot change now. If a server missed a change, a later run could use the old state."""
        missing = [f"{name}: {self.silent.get(name) or 'it was not asked'}" for name in self.servers if name not in self.stored]
        advice = "this change needs every server. Next: bring these back, or remove them with remove_server.yml, and run this without --limit"
        return [*missing, advice] if missing else []

    def change(self, state: State, new_key: AdminKey | None = None, *, needs_every_server: bool = True) -> None:
        """Make this the newest state. Nobody may use it until `required` is empty. Raises Refused."""
        refuse(self.missing_server_errors() if needs_every_server else [])
        # With the time, a recovered environment is ahead of its lost servers, even if its snapshot was not.
        self.number = max(self.number + 1, int(time.time()))
        if new_key:
            new_key = dataclasses.replace(new_key, since=self.number)
            self.files.write_secret(name_next_key(self.places.key_file), format_key(new_key), self.find_encrypted_file())
            self.key, self.has_next_key = new_key, True
        if self.key is None:
            raise Refused(self.obstacles)
        self.sealed, self.required = seal_state(state, self.key, self.number), list(self.stored)

    def find_encrypted_file(self) -> str:
        """Return the file whose vault password a new secret file gets."""
        places = self.places
        paths = [self.key_file, *([f"{places.pki_dir}/ca.key", places.passphrase_file] if self.is_from_old_folder else [])]
        return next((each for each in paths if self.files.exists(each) and self.files.is_encrypted(each)), self.key_file)

    def list_files(self, server: str) -> dict[str, str]:
        """Return what a server should have. A run without the lock only adds records."""
        wanted = self.records | ({directory.BACKUP: self.backup} if self.backup and server in self.backup_keepers else {})
        if self.sealed and self.is_locked:
            wanted |= {directory.STATE: self.sealed} | ({} if self.required else {name_mark(self.sealed): ""})
        return wanted

    def list_missing_files(self, server: str) -> dict[str, str]:
        return {name: text for name, text in self.list_files(server).items() if self.stored[server].get(name) != describe_file(name, text)}

    def expected_header(self, server: str) -> str:
        return self.stored[server].get(directory.STATE, "").partition("\n")[0]

    def list_takers(self, only_with: str | None = None) -> list[str]:
        """Return the servers to visit, in this order. With `only_with`, a few servers and that host are enough for what is no change."""
        answering = [name for name in self.servers if name in self.stored]
        if self.required:
            return answering * 2  # the second visit leaves the mark
        if only_with is not None:
            answering = [name for index, name in enumerate(answering) if index < lease.MAX_KEEPERS or name == only_with]
        return [name for name in answering if self.list_missing_files(name)]

    def note_stored(self, server: str, files: t.Mapping[str, str]) -> str:
        """Record what a server has got. Return what a person must know if that has completed a new admin key."""
        self.stored[server] |= {name: describe_file(name, text) for name, text in files.items()}
        wanted = describe_file(directory.STATE, self.sealed)
        if not self.required or any(self.stored.get(name, {}).get(directory.STATE) != wanted for name in self.required):
            return ""
        self.required = []
        return self._rename_key() if self.has_next_key else ""

    def _rename_key(self) -> str:
        path = os.path.realpath(self.places.key_file)
        is_replaced = os.path.exists(path)
        os.replace(self.key_file, path)
        sync_path(os.path.dirname(path))
        self.has_next_key = False
        text = f"THE ADMIN KEY WAS {'REPLACED' if is_replaced else 'MADE'}: {self.key_file}. Put it into your password manager, and give it to your colleagues"
        if not is_replaced and (self.is_from_old_folder or os.path.exists(f"{self.places.pki_dir}/ca.key")):
            text += ". The servers now have what was in the folder. So remove its pki and backup/passphrase* (docs/operations/upgrade.md)"
        return text

    def note_silent(self, server: str, reason: str) -> None:
        self.stored.pop(server, None)
        self.silent[server] = reason

    def unstored_errors(self) -> list[str]:
        """Return why the run must not go on after it has visited the takers."""
        if not self.required and self.stored:
            return []
        silent = [f"{name}: {reason}" for name, reason in self.silent.items()]
        return [*silent, "the environment's state was not stored on the servers, and is not in use. Correct the cause, and run this again"]

    def write_copies(self) -> None:
        """Copy the backup, the encrypted state and the certificates of the CAs to the control node. A read-only folder is no error."""
        if self.required or not self.sealed:
            return
        places, state = self.places, self.state
        with contextlib.suppress(ControlNodeFileError, OSError):
            self._write_if_different(f"{places.backup_dir}/{directory.EXPORT}", self.export())
            if record := parse_backup_record(self.backup):
                record.write_to(self.files, places.backup_dir)
            if state.authorities:
                self._write_if_different(f"{places.pki_dir}/former.pem", "".join(state.former).encode())
                self._write_if_different(f"{places.pki_dir}/ca.pem", state.authorities[0].pem.encode())
                self._write_if_different(f"{places.pki_dir}/ca-new.pem", state.authorities[-1].pem.encode() if state.step else b"")

    def export(self) -> bytes:
        return directory.format_export(self.records | {directory.STATE: self.sealed})

    def _write_if_different(self, path: str, content: bytes) -> None:
        if (self.files.read(path) if self.files.exists(path) else b"") == content:
            return
        if content:
            self.files.write_public(path, content)
        else:
            os.remove(path)


def describe_file(name: str, text: str) -> str:
    digest = hashlib.sha256(text.encode(errors="replace")).hexdigest()[:16]
    return f"{find_header_line(text)}\n{digest}" if name == directory.STATE else digest


@contextlib.contextmanager
def edit_session(files: ControlNodeFiles) -> t.Iterator[Session]:
    """Give the session to one worker at a time, and save it unless there is an exception."""
    with take_turn("session") as file:
        text = file.read()
        yield (session := Session(files=files, **json.loads(text or "{}")))
        fields = {each.name: getattr(session, each.name) for each in dataclasses.fields(session) if each.name != "files"}
        if (edited := json.dumps(fields)) != text:
            file.truncate(0)
            file.write(edited)


def read_session(files: ControlNodeFiles) -> Session:
    with edit_session(files) as session:
        _unused = session.has_next_key and session.key  # another worker may rename its file
        return session
