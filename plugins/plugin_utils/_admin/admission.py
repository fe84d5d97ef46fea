# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides which state a run uses, from what the hosts have answered and from the control node's files. It changes neither."""

import dataclasses
import functools
import glob
import pathlib
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._admin import directory, lease, old_folder, ownership, records
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.authorities import utc_now
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.backup_record import unpack_for_run
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.protection import INCIDENT_PLAYBOOKS, Wanted, choose_protection
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.session import Refused, Session, describe_file, refuse
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.state import (
    MAX_CLAIMED_NUMBER,
    Authority,
    State,
    choose_state,
    conflict_errors,
    highest_number,
    name_mark,
    parse_header,
)
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder import environment_id
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.admin_key import AdminKey, name_next_key, read_key
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.backups import fits_shares, list_escrows
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.job import job_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.places import Places
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.inventory import describe_several_inventories
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import NOTHING_CHANGED
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.ca import certificate_to_pem

GUIDE = "docs/operations/control-node.md"
GET_KEY = f"next: get the present admin.key from your password manager or from a colleague. If nobody has it, see {GUIDE}#if-the-key-is-lost"


@dataclasses.dataclass(frozen=True)
class Answer:
    """What one host has: its TLS `files` by path, and a server's `directory`. `holder` is another run that has the lease there."""

    files: t.Mapping[str, str] = dataclasses.field(default_factory=dict)
    directory: t.Mapping[str, str] = dataclasses.field(default_factory=dict)
    holder: str = ""
    error: str = ""  # why it could not be read


@dataclasses.dataclass(frozen=True, kw_only=True)
class Request:
    places: Places
    playbook: str
    # In the order of the lease, without one that is being removed.
    servers: t.Sequence[str]
    # The hosts on which a new environment starts, and those that only run Prometheus.
    first: t.Sequence[str] = ()
    watching: t.Sequence[str] = ()
    inventories: t.Sequence[str] = ()
    needs_key: bool = True
    needs_lock: bool = True
    may_begin: bool = True
    makes_backup: bool = False
    uses_ca: bool = True
    wanted: Wanted = dataclasses.field(default_factory=Wanted)
    # The variables sso_environment_is_new, sso_servers_are_lost, sso_ca_key_is_lost and sso_backup_new_passphrase.
    is_new: bool = False
    servers_are_lost: bool = False
    ca_key_is_lost: bool = False
    passphrase_is_lost: bool = False


@dataclasses.dataclass
class Admission:
    session: Session
    request: Request
    answers: t.Mapping[str, Answer]

    @functools.cached_property
    def directories(self) -> dict[str, t.Mapping[str, str]]:
        return {name: self.answers[name].directory for name in self.request.servers if name in self.answers and not self.answers[name].error}

    @functools.cached_property
    def certified(self) -> ownership.HostFiles:
        """The members of the environment that trust a CA. The host of Prometheus may belong to another one."""
        return {name: each.files for name, each in self.answers.items() if ownership.list_trusted(each.files) and name not in self.request.watching}

    @property
    def copies(self) -> dict[str, str]:
        return {name: files[directory.STATE] for name, files in self.directories.items() if parse_header(files.get(directory.STATE, ""))}

    def admit(self) -> list[str]:
        """Fill the session, and return warnings. Raises Refused and ControlNodeFileError."""
        session, request = self.session, self.request
        self._note_servers()
        key = self._read_key() if request.needs_key else None
        self._require_lock()
        found = [each for files in self.directories.values() for each in files.items()]
        if not request.needs_key:
            if not session.has_key:
                session.records = records.collect_records([*found, *([] if self.copies else old_folder.read_records(request.places))], None)
            return []
        is_pending = bool(session.required) and session.number > highest_number(self.copies.values())
        warnings = [] if is_pending else self._find_state(key)
        if session.sealed and request.ca_key_is_lost:
            self._adopt_other_ca()
        session.has_key, state = True, session.state
        if session.sealed or session.draft:  # a recovery has neither yet, and refuses hosts that are not empty
            self._refuse_foreign_hosts(state)
        found += [(records.CRL, text) for each in self.answers.values() for path, text in each.files.items() if path.endswith("/revoked.crl")]
        found += old_folder.read_records(request.places) if session.is_from_old_folder else []
        session.records = records.collect_records([*found, *session.records.items()], state.known)
        session.records |= records.sign_missing_crls(state, session.records, utc_now())
        session.backup = next((each.format() for each in reversed(session.list_backups())), "")
        if request.makes_backup and (session.sealed or session.is_from_old_folder):
            has_passphrase = session.has_passphrase
            may_change = session.playbook in ("backup_secret", "control_node")
            refuse(choose_protection(state, request.wanted, has_passphrase=has_passphrase, playbook=session.playbook, may_change=may_change).errors)
        return warnings

    def _note_servers(self) -> None:
        session, request = self.session, self.request
        session.paths, session.servers = dataclasses.asdict(request.places), list(request.servers)
        if session.playbook not in INCIDENT_PLAYBOOKS:  # an incident runs other playbooks as its steps
            session.playbook = request.playbook
        session.silent = {name: each.error for name, each in self.answers.items() if each.error}
        session.stored = {server: {name: describe_file(name, text) for name, text in files.items()} for server, files in self.directories.items()}
        session.backups = sorted({files[directory.BACKUP] for files in self.directories.values() if directory.BACKUP in files})
        unpack_for_run(session.files, session.backups)

    def _read_key(self) -> AdminKey | None:
        places = self.request.places
        for source in self.request.inventories:
            path = pathlib.Path(places.key_file)
            if path.is_relative_to(source) and not any(part.startswith(".") for part in path.relative_to(source).parts):
                raise Refused([f"Ansible reads {path} as a part of the inventory: put it into a hidden folder, such as {source}/.holdfast"])
        key = read_key(self.session.files, places.key_file)
        if key is None and not self.copies:
            old_folder.has_ca(self.session.files, places)  # if the user may not read the folder, say that first
        return key

    def _require_lock(self) -> None:
        request = self.request
        if holder := next((f"{name}: {each.holder}" for name, each in self.answers.items() if each.holder), ""):
            advice = "next: run this again when that run has ended, or stop it. status.yml and promote_master.yml work meanwhile"
            raise Refused([f"another run is changing this environment, and has the lock on {holder}", advice])
        keepers = request.servers[: lease.MAX_KEEPERS] if request.needs_lock else request.servers
        if self.directories.keys().isdisjoint(keepers):
            silent = [f"{name}: {self.session.silent.get(name, 'it was not asked')}" for name in keepers[: lease.MAX_KEEPERS]]
            raise Refused([*silent, "this run needs a login with root's rights on one of these servers" if silent else "the group sso_servers is empty"])
        self.session.is_locked |= request.needs_lock

    def _find_state(self, key: AdminKey | None) -> list[str]:
        session, request = self.session, self.request
        # A first run that was interrupted before its first certificate has left states that count for nothing.
        copies = {name: each for name, each in self.copies.items() if name in self.certified}
        session.number = max(session.number, min(highest_number(self.copies.values()), MAX_CLAIMED_NUMBER))
        for candidate in filter(None, (read_key(session.files, name_next_key(request.places.key_file)), key)):
            if chosen := choose_state(self.copies, candidate):
                refuse(conflict_errors(copies, candidate, chosen))
                self._use_state(chosen, candidate, is_next=candidate is not key)
                self._refuse_later_history()
                return []
        if copies:
            self._begin_without_key(key, copies)
        elif session.playbook == "recover":
            return []  # the snapshot has the state
        elif key:
            self._use_own_copy(key)
        elif self.certified or request.servers_are_lost:
            return self._read_old_folder()
        else:
            self._begin_environment()
        return []

    def _use_state(self, sealed: str, key: AdminKey, *, is_next: bool) -> None:
        """A change that is not marked as stored was interrupted. Nobody has used it, and some servers may lack it."""
        session = self.session
        session.sealed, session.key, session.has_next_key = sealed, key, is_next
        session.number = highest_number([sealed])
        is_finished = not is_next and any(name_mark(sealed) in files for files in self.directories.values())
        session.required = [] if is_finished else list(session.stored)
        if not is_finished and self.certified and session.playbook not in INCIDENT_PLAYBOOKS:
            refuse(session.missing_server_errors(), f"an earlier run has not finished a change of the environment's state: {NOTHING_CHANGED}")

    def _refuse_later_history(self) -> None:
        """Otherwise, this run would bring back a passphrase, a recipient or a CA that somebody has retired with release 0.5.0."""
        state = self.session.state
        if len(self._find_history()["periods"]) > state.periods or old_folder.read_ca_change_time(self.certified) > state.ca_changed_at:
            raise Refused(
                [
                    "release 0.5.0 has changed the CA, or what opens the backups, after the servers had taken over its folder",
                    f"next: get the folder of that change. Delete {directory.DIRECTORY}/state on every server, move admin.key away, and run site.yml",
                ]
            )

    def _begin_without_key(self, key: AdminKey | None, copies: t.Mapping[str, str]) -> None:
        request, path = self.request, self.request.places.key_file
        header = max(filter(None, map(parse_header, copies.values())), key=lambda each: each.number)
        if key and key.environment != header.environment:
            raise Refused([f"{path} is the admin key of another environment", f"next: get the right one, or set sso_admin_key_file ({environment_id.GUIDE})"])
        if key and key.id == header.key_id:
            raise Refused([f"the state on {', '.join(copies)} is damaged or altered: find out why, and delete {directory.DIRECTORY}/state there"])
        if key:
            raise Refused([f"{path} is an old admin key: somebody has replaced it", GET_KEY])
        if not (request.ca_key_is_lost if request.uses_ca else request.passphrase_is_lost):
            raise Refused([f"these servers belong to an environment, and this control node lacks its admin key: {path}", GET_KEY])
        self.session.draft_id = header.environment
        self._draft(self._read_trusted_cas(), [*self.session.missing_server_errors(), *job_errors("admin.key")])
        refuse(self.session.obstacles)

    def _adopt_other_ca(self) -> None:
        """The environment changes from the user's own CA to ours, with the steps for a lost key."""
        state, adopted = self.session.state, self._read_trusted_cas().authorities
        if adopted and not any(each.certificate in state.known for each in adopted):
            self.session.change(dataclasses.replace(state, authorities=adopted, step=""))

    def _use_own_copy(self, key: AdminKey) -> None:
        """All servers were replaced. The database's host, or the user, says that this is the key's environment."""
        session, places = self.session, self.request.places
        if not (self.certified or self.request.servers_are_lost):
            self._refuse_used_folder(f"{places.key_file} is the admin key of an existing one")
        path = f"{places.backup_dir}/{directory.EXPORT}"
        export = directory.parse_export(session.files.read(path)) if session.files.exists(path) else {}
        if silent := [name for name in session.servers if name not in session.stored and not self.request.servers_are_lost]:
            # This key and its copy of the state may both be old.
            raise Refused(
                [
                    f"no server that answers has the state of {places.key_file}",
                    *(f"{name}: {session.silent.get(name, 'it was not asked')}" for name in silent),
                    "next: bring one of them back. If they are lost for good, add -e sso_servers_are_lost=true",
                ]
            )
        if not (sealed := choose_state({path: export.get(directory.STATE, "")}, key)) or not self._may_have_been_replaced():
            raise Refused(
                [
                    f"no server that answers has the state of {places.key_file}",
                    f"if the key belongs to another environment, {environment_id.OWN_FOLDER}",
                    f"if all servers are lost, run recover.yml. If the database has survived, put the newest snapshot's admin.json at {path}",
                ]
            )
        if (history := self._find_history())["periods"]:
            refuse(environment_id.shared_folder_errors(places.backup_dir, history["environment_id"]))
        session.sealed, session.key, session.number, session.records = sealed, key, highest_number([sealed]), export

    def _may_have_been_replaced(self) -> bool:
        """A server with a certificate and without a state is one of release 0.5.0. With your own CA, nothing shows whose it is."""
        return self.request.uses_ca or self.directories.keys().isdisjoint(self.certified) or self.request.servers_are_lost

    def _find_history(self) -> old_folder.Document:
        return old_folder.find_history(each.get(old_folder.BACKUP_HISTORY, "") for each in self.certified.values())

    def _read_old_folder(self) -> list[str]:
        session, request, files, places = self.session, self.request, self.session.files, self.request.places
        history = self._find_history()
        state, errors = State(), []
        if request.uses_ca and old_folder.has_ca(files, places):
            state = old_folder.read_authorities(files, places)
            self._refuse_foreign_hosts(state)
            errors += old_folder.ca_errors(files, places, state, self.certified)
            if not old_folder.add_keys(files, places, state).issuer.key and not request.ca_key_is_lost:
                errors.append(f"{places.pki_dir} lacks the key of the CA that issues, or that key does not match its certificate")
        elif request.uses_ca and request.ca_key_is_lost:
            state = self._read_trusted_cas()
        elif request.uses_ca:
            self._refuse_foreign_hosts(state)
            raise Refused([f"this control node has neither {places.key_file} nor a CA in {places.pki_dir}", GET_KEY])
        if files.exists(places.passphrase_file) or not (request.passphrase_is_lost or request.ca_key_is_lost):
            errors += old_folder.passphrase_errors(files, places, history)
        state = old_folder.add_protection(places, state, history)
        if request.wanted.shares and len(state.recipients) == 1 and not state.escrow and session.playbook != "backup_secret":
            errors.append(f"{places.backup_dir} lacks the description of the present shares. If you are changing to shares, run backup_secret.yml")
        refuse([*errors, old_folder.PULL] if errors else [], f"this folder is older than the environment: {NOTHING_CHANGED}")
        shared = environment_id.shared_folder_errors(places.backup_dir, history["environment_id"]) if history["periods"] else []
        refuse([] if session.playbook in INCIDENT_PLAYBOOKS else shared, f"this folder has the files of another environment: {NOTHING_CHANGED}")
        session.is_from_old_folder = True
        self._draft(state, [*shared, *session.missing_server_errors(), *takeover_errors(session)], keeps_protection=bool(history["periods"]))
        return [f"the servers have not taken over the folder {places.control_dir} yet: {'; '.join(session.obstacles)}"] if session.obstacles else []

    def _begin_environment(self) -> None:
        session, request, places = self.session, self.request, self.request.places
        if old_folder.has_ca(session.files, places):
            self._refuse_used_folder(f"{places.pki_dir} has the CA of an existing one")
        if glob.glob(f"{glob.escape(places.backup_dir)}/*.age"):
            self._refuse_used_folder(f"{places.backup_dir} has backups of an existing one")
        if not request.may_begin:
            raise Refused(["no server that answers belongs to an environment yet: run site.yml without --limit first"])
        silent = [f"{name}: {reason}" for name, reason in session.silent.items() if name not in request.watching]
        if silent and not request.is_new and all(name not in self.answers or name in session.silent for name in request.first):
            advice = "next: if the environment exists, bring the host back. If it is new, bring the host up, or say so with -e sso_environment_is_new=true"
            raise Refused([*silent, advice], f"a host that does not answer may belong to an environment: {NOTHING_CHANGED}")
        refuse(job_errors("the admin key of a new environment", "make the first run on a workstation, and give the jobs admin.key"))
        self._draft(State(), [])

    def _refuse_used_folder(self, use: str) -> t.NoReturn:
        raise Refused(
            [
                *(f"{name} did not answer, and may have the environment: {reason}" for name, reason in self.session.silent.items()),
                f"the run would begin a new environment, but {use}",
                "if its hosts are lost, run recover.yml to get the values back (docs/operations/recovery.md)",
                f"a new environment never gets the CA or the passphrase of another one. So to begin one, {environment_id.OWN_FOLDER} ({environment_id.GUIDE})",
            ]
        )

    def _draft(self, state: State, obstacles: list[str], *, keeps_protection: bool = False) -> None:
        state = state if keeps_protection else protect_as_wanted(state, self.request.wanted, self.request.places)
        state = dataclasses.replace(state, periods=len(self._find_history()["periods"]), ca_changed_at=old_folder.read_ca_change_time(self.certified))
        self.session.draft, self.session.obstacles = dataclasses.asdict(state), obstacles
        self.session.drafts_passphrase = not state.recipients and (keeps_protection or self.request.wanted.has_passphrase)

    def _read_trusted_cas(self) -> State:
        """Return a state with the CAs that all servers trust, without keys. One server alone cannot add a CA to them."""
        bundles = [each for name, files in self.certified.items() if name in self.directories for each in ownership.list_trusted(files).values()]
        common = [each for each in next(iter(bundles), ()) if all(each in bundle for bundle in bundles)] if self.request.uses_ca else []
        return State(authorities=[Authority(certificate_to_pem(each)) for each in common])

    def _refuse_foreign_hosts(self, state: State) -> None:
        session, request = self.session, self.request
        if not request.uses_ca:
            return
        known = list(map(ownership.certificate_fingerprint, state.known))
        # rotate_ca.yml goes on without the host of Prometheus, and an older release has deleted former CAs.
        watched = [each for name in request.watching for bundle in ownership.list_trusted(self.answers.get(name, Answer()).files).values() for each in bundle]
        own = [each for each in watched if self.certified and ownership.environment_name_of_ca(each) == request.places.environment]
        session.replaceable = list(map(ownership.certificate_fingerprint, own))
        if errors := ownership.foreign_ca_errors({name: each.files for name, each in self.answers.items()}, [*known, *session.replaceable]):
            if session.sealed:
                advice = "to take a host over from another environment, remove it there first (remove_server.yml), or see docs/operations/removal.md"
            else:
                advice = f"next: put its admin key at {request.places.key_file}. For an environment of release 0.5.0, bring its folder ({GUIDE})"
            heading = f"a host belongs to an environment whose key this control node does not have: {NOTHING_CHANGED}"
            raise Refused([*errors, advice, *describe_several_inventories(request.inventories)], heading)


def protect_as_wanted(state: State, wanted: Wanted, places: Places) -> State:
    """Return a first state with the inventory's recipients. Shares that the control node does not know are made with the first backup."""
    escrow = next((each for each in list_escrows(places.backup_dir)[-1:] if fits_shares(each, wanted.shares)), {})
    return dataclasses.replace(state, recipients=[escrow["recipient"]] if escrow else sorted(set(wanted.recipients)), escrow=escrow)


def takeover_errors(session: Session) -> list[str]:
    """Return why this control node must not write the admin key for a folder of 0.5.0. Its owner may have kept the secrets apart on purpose."""
    places = session.places
    secrets = filter(session.files.exists, (f"{places.pki_dir}/ca.key", places.passphrase_file))
    apart = [] if places.names_key_file else [each for each in secrets if not pathlib.Path(each).is_relative_to(places.control_dir)]
    errors = [f"{each} is outside that folder, so say where the admin key belongs: set sso_admin_key_file" for each in apart[:1]]
    return [*errors, *job_errors("admin.key", "run site.yml once on a workstation")]
