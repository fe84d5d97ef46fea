# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Hosts in memory, and laptops that run the real actions of the roles pki and master on them, in the order of the roles' tasks.

`variables` are Ansible's, and three more: `check` for check mode, `enrolled` for the servers in the SSO database, and `of_hosts` for hostvars.
"""

from __future__ import annotations

import contextlib
import dataclasses
import functools
import hashlib
import importlib
import json
import os
import pathlib
import shutil
import types
import typing as t

from ansible import constants as C
from ansible.errors import AnsibleActionFail
from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import is_issued_by, load_certificates
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin import directory
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.admission import Answer
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.ownership import certificate_fingerprint
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.session import Session, read_session
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.state import State, find_header_line
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.pki_action import keep_answer
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.admin_key import AdminKey, read_key
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFiles
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca
from ansible_collections.holdfast.sso.tests.unit.support.fake_vault import FakeVault
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat, load_pem_private_key

Result = dict[str, t.Any]
TLS = "/etc/ssod/tls"
NOBODY = 65534
DEFAULTS = {
    "sso_environment": "prod",
    "sso_certificate_source": "environment_ca",
    "sso_certificate_directory": TLS,
    "sso_certificate_owner": "root",
    "sso_certificate_group": "root",
    "sso_certificate_renew_days": 30,
    "sso_ca_renew_days": 365,
}


class Failed(Exception):
    """A task has failed. The text has its message and its reasons."""


@dataclasses.dataclass
class Host:
    """`files` are by path, and `directory` is /etc/ssod/admin. `holder` is another run that has the lease."""

    files: dict[str, str] = dataclasses.field(default_factory=dict)
    directory: dict[str, str] = dataclasses.field(default_factory=dict)
    key: bytes = dataclasses.field(default_factory=ca.generate_private_key_pem, repr=False)
    is_on: bool = True
    holder: str = ""

    @property
    def trusted(self) -> str:
        return self.files.get(f"{TLS}/ca.pem", "")

    @property
    def certificate(self) -> str:
        return self.files.get(f"{TLS}/server.pem", "")


class Backup(t.NamedTuple):
    """`opener` is the passphrase, or the list of recipients."""

    content: bytes
    opener: str | list[str]

    @property
    def sha256(self) -> str:
        return hashlib.sha256(self.content).hexdigest()


class World:
    """The servers m1, m2 and s1, and the database's host db1. Calls of their API go to `closed_port`.

    `after_write` gets the kind of each write, and the name of its host or laptop. A host gets `records`, a `state`, a `certificate` or a
    `backup`. A laptop gets a `secret`, such as admin.key.new, and the `key` when that is renamed.
    """

    def __init__(self, root: pathlib.Path, closed_port: str) -> None:
        self.root, self.closed_port = root, closed_port
        self.hosts = {name: Host() for name in ("db1", "m1", "m2", "s1")}
        self.backups: list[Backup] = []
        self.after_write: t.Callable[[str, str], object] = lambda _kind, _name: None
        self.alice, self.bob = Laptop(self, "alice"), Laptop(self, "bob")

    @property
    def servers(self) -> dict[str, Host]:
        return {name: host for name, host in self.hosts.items() if name not in ("db1", "mon1")}

    @property
    def groups(self) -> dict[str, list[str]]:
        others = {group: [name] for group, name in (("sso_database", "db1"), ("sso_monitoring", "mon1")) if name in self.hosts}
        return {"sso_servers": list(self.servers), **others}

    def switch_off(self, *names: str) -> None:
        """All others are on."""
        for name, host in self.hosts.items():
            host.is_on = name not in names

    def lose_hosts(self) -> None:
        self.hosts, self.backups = {name: Host() for name in self.hosts}, []

    @contextlib.contextmanager
    def forbidding(self, path: pathlib.Path) -> t.Iterator[None]:
        """Take all rights to this file or folder away. Root could still read it, so root acts as another user meanwhile."""
        user, mode = os.geteuid(), path.stat().st_mode
        for each in (self.root, *self.root.rglob("*")) if user == 0 else ():
            os.chown(each, NOBODY, -1)
        path.chmod(0)
        os.seteuid(user or NOBODY)
        try:
            yield
        finally:
            os.seteuid(user)
            path.chmod(mode)

    def read_disks(self) -> dict[str, dict[str, str]]:
        return {name: host.files | host.directory for name, host in self.hosts.items()}

    @contextlib.contextmanager
    def killing(self, kind: str, name: str) -> t.Iterator[None]:
        """Kill the run after this write. The run must get that far."""

        def kill(*written: str) -> None:
            if written == (kind, name):
                raise Killed

        before, self.after_write = self.after_write, kill
        with contextlib.suppress(Killed):
            yield
            raise AssertionError(f"the run has not written {kind} to {name}")
        self.after_write = before


class Killed(BaseException):
    """No handler of the product may catch it."""


class Laptop:
    """Its methods are the playbooks. `variables` are its inventory's."""

    def __init__(self, world: World, name: str) -> None:
        self.world, self.name, self.folder = world, name, world.root / name
        self.key_file = self.folder / "admin.key"
        self.vault = FakeVault()
        self.variables: Result = {"sso_control_dir": str(self.folder), "sso_lookup_servers": [world.closed_port]}

    @property
    def key(self) -> AdminKey:
        key = read_key(ControlNodeFiles(self.vault), str(self.key_file))
        assert key
        return key

    @property
    def state(self) -> State:
        return self.begin("control_node", sso_makes_backup=False).session.state

    def get_key_of(self, other: Laptop) -> None:
        self.folder.mkdir(exist_ok=True)
        shutil.copy(other.key_file, self.key_file)

    def write(self, name: str, content: str | bytes) -> str:
        (path := self.folder / name).parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content.encode() if isinstance(content, str) else content)
        return str(path)

    def read_folder(self) -> dict[str, bytes]:
        return {str(path.relative_to(self.folder)): path.read_bytes() for path in self.folder.rglob("*") if path.is_file()}

    def begin(self, playbook: str, needs: str = "both", **variables: t.Any) -> Run:
        """The first play of a playbook."""
        run = Run(self, _sso_playbook=playbook, **variables)
        for name in self.world.hosts if needs == "both" else self.world.servers:
            run.load("_control_node", name).read_host(takes_lock=needs != "key")
        run.task("_control_node", needs=needs, has_checked=needs == "both")
        return run

    def site(self, playbook: str = "site", **variables: t.Any) -> Run:
        run = self.begin(playbook, **variables)
        run.certify()
        run.back_up("site")
        return run

    def backup_secret(self, **variables: t.Any) -> Run:
        run = self.begin("backup_secret", **variables)
        run.back_up("backup")
        return run

    def change_passphrase(self, **variables: t.Any) -> Run:
        run = self.begin("change_passphrase", **variables)
        run.record_protection(run.plan("passphrase"))
        run.change("_replace_passphrase")
        if not run.is_check:
            run.back_up("backup")
        return run

    def rotate_ca(self, *steps: str, **variables: t.Any) -> Run:
        run = self.begin("rotate_ca", **{"sso_makes_backup": False, "sso_ca_rotate": "now", "sso_ca_programs_trust": True} | variables)
        run.variables |= {"sso_ca_drop": "drop" in steps, "sso_ca_undo": "undone" in steps}
        for step in steps:
            run.variables["sso_ca_to"] = step
            run.change("_ca", act="step")
            if run.variables["_sso_ca_applies"]:
                run.certify()
        run.change("_ca", act="end")
        return run

    def issue_certificate(self, program: str, **variables: t.Any) -> Result:
        """Return the last result, as changed if any was."""
        run = self.begin("issue_certificate", "key", sso_program=program, **variables)
        issued = run.change("_program_certificate")
        delivered = run.task("_program_certificate", issued=issued)
        return delivered | {"changed": issued["changed"] or delivered["changed"]}


class Run:
    """One run of Ansible. It ends when the next one begins."""

    def __init__(self, laptop: Laptop, *, check: bool = False, **variables: t.Any) -> None:
        C.DEFAULT_LOCAL_TMP = str(laptop.world.root / "run")
        shutil.rmtree(C.DEFAULT_LOCAL_TMP, ignore_errors=True)
        pathlib.Path(C.DEFAULT_LOCAL_TMP).mkdir()
        self.laptop, self.world, self.is_check = laptop, laptop.world, check
        self.variables = DEFAULTS | laptop.variables | variables
        self.warnings: list[str] = []
        self.has_changed = False
        self.passphrase = ""

    @property
    def session(self) -> Session:
        return read_session(ControlNodeFiles(self.laptop.vault))

    def load(self, name: str, host: str = "", play_host: str = "") -> t.Any:
        """Return the action for a task that runs on `host`."""
        action = object.__new__(_connect_to_memory(name))
        names, play = list(self.world.servers), types.SimpleNamespace(strategy="linear", serial=[])
        action.current, action.host, action.files = self, host or names[0], _LaptopFiles(self.laptop)
        action.variables = {
            "inventory_hostname": play_host or action.host,
            "groups": self.world.groups,
            "hostvars": {each: self._describe(each) | self.variables.get("of_hosts", {}).get(each, {}) for each in self.world.hosts},
            **dict.fromkeys(("ansible_play_hosts_all", "ansible_play_hosts", "ansible_play_batch"), names),
            **self.variables,
        }
        action._task = types.SimpleNamespace(check_mode=self.is_check, get_play=lambda: play)
        action._templar = types.SimpleNamespace(template=lambda value: value, evaluate_expression=lambda _text: None)
        action._display = types.SimpleNamespace(warning=self._warn)
        callbacks = types.SimpleNamespace(get=lambda *_names, **_options: types.SimpleNamespace(_load_name="none"))
        action._shared_loader_obj = types.SimpleNamespace(callback_loader=callbacks)
        return action

    def _warn(self, text: str) -> None:
        self.warnings.append(text)
        if text.startswith("THE ADMIN KEY WAS"):
            self.world.after_write("key", self.laptop.name)

    def _describe(self, name: str) -> Result:
        host = self.world.hosts[name]
        if not host.is_on:
            return {"__sso_info": {"msg": "no route to host"}}
        certificate = _describe_certificate(host.certificate, host.trusted)
        enrolled = [{"name": each} for each in self.world.servers]
        return {"__sso_info": {"server": {"name": name, "certificate": certificate}, "environment": {"master": name}, "servers": enrolled}}

    def task(self, name: str, host: str = "", play_host: str = "", **options: t.Any) -> Result:
        action = self.load(name, host, play_host)
        try:
            result = action.execute({option: spec.get("default") for option, spec in action.SPEC.items()} | options)
        except AnsibleActionFail as error:
            raise Failed(error.message) from None
        if result.get("failed"):
            raise Failed("\n".join([result["msg"], *result.get("reasons", ())]))
        self.has_changed |= result.get("changed", False)
        return dict(result)

    def change(self, name: str, **options: t.Any) -> Result:
        """A task, and then roles/pki/tasks/store.yml."""
        result = self.task(name, **options)
        self.store()
        return result

    def store(self) -> None:
        takers = self.variables["_sso_state_takers"]
        for number, name in enumerate(takers, 1):
            self.task("_store_state", name, is_last=number == len(takers))

    def certify(self) -> None:
        """roles/pki/tasks/main.yml, on each host that is on."""
        for name in (name for name, host in self.world.hosts.items() if host.is_on):
            self.task("_certificate", name)
            while self.variables["_sso_certificate"]["question"]:
                for server in self.variables["_sso_certificate"]["servers"]:
                    if self.task("_certificate", server, name, step="ask").get("is_enough"):
                        break
                self.task("_certificate", name, step="finish")

    def plan(self, purpose: str) -> Result:
        """The first server that is on is the master."""
        if not (master := next((name for name, host in self.world.servers.items() if host.is_on), "")):
            raise Failed("no server answers")
        return self.task("_master_plan", master, purpose=purpose, first_master=master)

    def record_protection(self, plan: Result) -> None:
        if plan["changes_state"]:
            self.change("_protection", plan=plan)

    def back_up(self, purpose: str) -> None:
        """roles/master/tasks/backup/make.yml, if a backup is due."""
        if not (plan := self.plan(purpose))["needs_backup"]:
            self.store()
            return
        self.record_protection(plan)
        if not self.is_check:
            if not plan["recipients"]:
                self.task("_passphrase")
            self.world.backups.append(Backup(f"backup {len(self.world.backups)}".encode(), plan["recipients"] or self.passphrase))
            self.world.after_write("backup", plan["master"])
            self.fetch_backup()

    def fetch_backup(self, **changes: str) -> Result:
        backup = {"path": "age", "about_path": "about", "current_key_id": "k1", "sha256": self.world.backups[-1].sha256}
        return self.change("_backup_fetch", backup=backup | changes, prefix="prod")


@functools.cache
def _describe_certificate(certificate: str, trusted: str) -> Result:
    authorities, own = load_certificates(trusted.encode()), load_certificates(certificate.encode())
    issuers = [certificate_fingerprint(each) for each in authorities if own and is_issued_by(own[0], each)]
    return {"authorities": list(map(certificate_fingerprint, authorities)), "issuer": "".join(issuers)}


class _LaptopFiles(ControlNodeFiles):
    def __init__(self, laptop: Laptop) -> None:
        super().__init__(laptop.vault)
        self._laptop = laptop

    def write_secret(self, path: str, content: bytes, like: str) -> None:
        super().write_secret(path, content, like)
        self._laptop.world.after_write("secret", self._laptop.name)


@functools.cache
def _connect_to_memory(name: str) -> type:
    return type(name, (_Connection, importlib.import_module(f"ansible_collections.holdfast.sso.plugins.action.{name}").ActionModule), {})


class _Connection:
    """Takes the place of everything with which an action reaches a host or Ansible."""

    current: Run
    host: str

    @property
    def machine(self) -> Host:
        return self.current.world.hosts[self.host]

    def register_host_variables(self, variables: Result) -> None:
        self.current.variables |= variables

    def check_variables(self, *_unused: object) -> list[str]:
        return []

    def read_host(self, *, takes_lock: bool) -> None:
        host = self.machine
        keep_answer(self.host, Answer(host.files, host.directory, host.holder if takes_lock else "") if host.is_on else Answer(error="no route to host"))

    def _write_files(self, missing: dict[str, str], header: str) -> str:
        for batch in directory.split_into_scripts(missing):
            if not self.machine.is_on:
                return "no route to host"
            if find_header_line(self.machine.directory.get(directory.STATE, "")) != header:
                return "its state has changed during this run"
            self.machine.directory |= batch
            self.current.world.after_write("state" if directory.STATE in batch else "records", self.host)
        return ""

    def read_first(self, _script: str) -> str:
        """Only the action _certificate gets here."""
        public = load_pem_private_key(self.machine.key, None).public_key().public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo).decode()
        files = [f"== 644 root root {path}\n{text}\n" for path, text in self.machine.files.items()]
        return "".join([*files, f"== 640 root root {TLS}/server.key\n{public}"])

    def _run_module(self, files: t.Mapping[str, str] | None = None, **_unused: object) -> Result:
        if not self.machine.is_on:
            raise Failed(f"{self.host} is unreachable")
        if files and not self.current.is_check:
            self.machine.files |= {f"{TLS}/{name}": text for name, text in files.items()}
            self.current.world.after_write("certificate", self.host)
        return {"request": ca.create_csr(self.machine.key).decode()}

    def call(self, _module: str) -> Result:
        """The result of master_state_info."""
        world = self.current.world
        recorded = {"key_id": "k1", "sha256": world.backups[-1].sha256} if world.backups else None
        return {
            "environment": {"id": "e1", "master": self.host, "epoch": 1, "current_key_id": "k1", "master_confirmed_seconds": 1},
            "servers": [{"name": name, "may_become_master": False} for name in self.current.variables.get("enrolled", world.servers)],
            "secret": {"current_key_id": "k1", "backup": recorded},
            "snapshot_key": {"wanted": False, "backup": None, "has_wrong_permissions": False},
        }

    def send_secret(self, content: bytes, *_unused: object) -> None:
        self.current.passphrase = content.decode().removesuffix("\n")

    def _read_on_host(self, path: str) -> bytes:
        backup = self.current.world.backups[-1]
        about = {"environment_id": "e1", "key_ids": ["k1"], "made_at": "2027", "sha256": backup.sha256, "protection": "passphrase"}
        return backup.content if path == "age" else json.dumps(about).encode()
