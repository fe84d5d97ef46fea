# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""The base of the actions that read the environment's state from the servers, use it, or store it there."""

import dataclasses
import json
import os
import typing as t

from ansible.errors import AnsibleError, AnsibleUndefinedVariable
from ansible_collections.holdfast.sso.plugins.module_utils._api.polling import poll
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin import authorities, directory, lease, old_folder
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.admission import Admission, Answer, Request
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.ownership import parse_host_contents
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.protection import Wanted
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.session import Session, edit_session, read_session, refuse
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.state import parse_header
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.folder_action import FolderAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.login import ask_patiently, time_limit
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.role_specs import argument_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.tls_files import make_script
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.turns import run_path, take_turn
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.variables import as_dict, as_list

TLS_FILES = ("ca.pem", "revoked.crl", old_folder.CA_HISTORY)
# A busy control node is slow to ask many hosts.
MIN_SECONDS = 60


def read_answers() -> dict[str, Answer]:
    """Return what the hosts have answered in this run."""
    return {name: Answer(**fields) for path in run_path("answers").glob("*.json") for name, fields in json.loads(path.read_bytes()).items()}


def keep_answer(host: str, answer: Answer) -> None:
    run_path("answers").mkdir(exist_ok=True)
    draft = run_path("answers") / f"{os.getpid()}.part"
    draft.write_text(json.dumps({host: dataclasses.asdict(answer)}), encoding="utf-8")
    draft.replace(draft.with_name(f"{host.encode().hex()[:240]}.json"))


class PkiAction(FolderAction):
    @property
    def uses_ca(self) -> bool:
        return bool(self.variable("sso_certificate_source", "environment_ca") == "environment_ca")

    @property
    def servers(self) -> list[str]:
        """A server that is being removed may be in other hands, so nothing of it counts."""
        return [name for name in lease.order_servers(self.variables["groups"]) if name != self.variable("sso_removed_server")]

    @property
    def wanted(self) -> Wanted:
        recipients, reused = ([str(each) for each in as_list(self.variable(name))] for name in ("sso_backup_recipients", "sso_backup_reuse_retired"))
        return Wanted(recipients, as_dict(self.variable("sso_backup_shares")), reused)

    @property
    def settings(self) -> authorities.Settings:
        return authorities.Settings(
            environment=str(self.variable("sso_environment", "default")),
            uses_ca=self.uses_ca,
            days=int(self.variable("sso_ca_days", 3650)),
            replaces_expired=self.variable("sso_ca_rotate") == "now",
        )

    def read_first(self, script: str) -> str:
        """Run a script that may run twice, on a host that this run may not have reached yet. Raises AnsibleError."""
        had_pipelining = self._connection.is_pipelining_enabled()
        with self.limit_time(self.variables, MIN_SECONDS):
            output = ask_patiently(self, lambda: self.run_first_script(script), self.variables)
        if had_pipelining and not self._connection.is_pipelining_enabled() and not self._task.delegate_to:
            self._facts["sso_pipelining"] = False  # see run_first_module
        return output

    def list_undefined(self) -> list[str]:
        """The variables of the collection that cannot be evaluated yet, usually because they refer to facts."""
        return [name for name in self.variables if name.startswith("sso_") and self._is_undefined(name)]

    def check_variables(self, entry_point: str, without: list[str]) -> list[str]:
        """What Ansible's own check of the role would refuse."""
        return argument_errors("pki", entry_point, {name: each for name, each in self.variables.items() if name not in without}, self._templar.template)

    def read_host(self, *, takes_lock: bool) -> None:
        """Keep the answer of the task's host for `admit`. If it is one of the first servers, take the lease there."""
        is_server = self.host in self.servers
        script = make_script(self._list_paths(is_server)) + (directory.READ_SCRIPT if is_server else "")
        with take_turn(f"server {self.host}"):
            try:
                self._require_own_connection()
                takes_lock = takes_lock and self.host in self.servers[: lease.MAX_KEEPERS] and not self._task.check_mode
                holder, output = self._read_with_lease(script) if takes_lock else ("", self.read_first(script))
            except AnsibleError as error:  # a dead host is no reason to stop
                keep_answer(self.host, Answer(error=error.message.strip()))
                return
            tls, files = directory.split_output(output)
            keep_answer(self.host, Answer(parse_host_contents(tls), files, holder))

    def has_asked_enough(self, playing: t.Collection[str] = ()) -> bool:
        """Whether the first servers were asked, or are `playing` and read themselves, and one has the state."""
        answers = read_answers()
        has_state = any(parse_header(answers[name].directory.get(directory.STATE, "")) for name in self.servers if name in answers)
        is_locked_out = any(each.holder for each in answers.values())
        return is_locked_out or (has_state and all(name in answers or name in playing for name in self.servers[: lease.MAX_KEEPERS]))

    def admit(self, *, needs_key: bool = True, needs_lock: bool = True, may_begin: bool = True, makes_backup: bool = False) -> None:
        """Choose the state that this run uses. Raises Refused."""
        members = [*self.group("sso_servers"), *self.group("sso_database")]
        request = Request(
            places=self.places,
            playbook=self.variable("_sso_playbook", "control_node"),
            servers=self.servers,
            first=self.group("sso_database") or self.group("sso_master") or self.group("sso_servers")[:1],
            watching=[name for name in self.group("sso_monitoring") if name not in members],
            inventories=self.variables.get("ansible_inventory_sources") or [],
            needs_key=needs_key,
            needs_lock=needs_lock,
            may_begin=may_begin,
            makes_backup=makes_backup,
            uses_ca=self.uses_ca,
            wanted=self.wanted,
            is_new=self.is_true("sso_environment_is_new"),
            servers_are_lost=self.is_true("sso_servers_are_lost"),
            ca_key_is_lost=self.is_true("sso_ca_key_is_lost"),
            passphrase_is_lost=self.is_true("sso_backup_new_passphrase"),
        )
        with edit_session(self.files) as session:
            answers = {name: each for name, each in read_answers().items() if name != self.variable("sso_removed_server")}
            for warning in Admission(session, request, answers).admit():
                self._display.warning(warning)
            if needs_key and not self._task.check_mode:
                session.write_copies()

    def complete_state(self) -> bool:
        """Make what the state lacks, and return whether it lacked something. The servers must store it before anybody uses it."""
        with edit_session(self.files) as session:
            if (is_due := authorities.needs_change(session, self.settings)) and not self._task.check_mode:
                authorities.complete_state(session, self.settings)
            elif is_due:
                refuse(session.missing_server_errors() if session.sealed else session.obstacles)
                self.files.require_encryptable(session.key_file, session.find_encrypted_file())
            return is_due

    def name_takers(self, session: Session, **variables: object) -> bool:
        """Tell tasks/store.yml which servers to visit. Return whether there are any."""
        takers = session.list_takers()
        self.register_host_variables({"_sso_state_takers": [] if self._task.check_mode else takers, **variables})
        return bool(takers)

    def store_on_host(self) -> bool:
        """Give the task's host what it lacks of the directory, and return whether that was anything. A failure only leaves the server out."""
        with take_turn(f"server {self.host}"):
            session = read_session(self.files)
            missing = session.list_missing_files(self.host) if self.host in session.stored else {}
            error = self._write_files(missing, session.expected_header(self.host)) if missing else ""
            with edit_session(self.files) as session:
                if error:
                    session.note_silent(self.host, error)
                    self._display.warning(f"{self.host} has not got the environment's state and records: {error}. When that is corrected, run site.yml")
                elif self.host in session.stored and (announcement := session.note_stored(self.host, missing)):
                    self._display.warning(announcement)
                session.write_copies()
            self._update_answer({} if error else missing)
        return bool(missing) and not error

    def _update_answer(self, written: dict[str, str]) -> None:
        """A later playbook of this run judges the answers again."""
        if written:
            answer = read_answers()[self.host]
            keep_answer(self.host, dataclasses.replace(answer, directory={**answer.directory, **written}))

    def _write_files(self, missing: dict[str, str], header: str) -> str:
        """Return an error, or ""."""
        try:
            for batch in directory.split_into_scripts(missing):
                self._require_own_connection()
                if (output := self.read_first(directory.make_write_script(batch, header)).strip()) != directory.STORED:
                    return output or "the script has ended early"
        except AnsibleError as error:
            return str(error.message).strip()
        return ""

    def _read_with_lease(self, script: str) -> tuple[str, str]:
        """Return the run that has the lease instead of this one, and the script's output. Only a run that is alive renews its lease."""
        description = lease.describe_run()
        take = f"{lease.make_script('take', description)}echo '== taken'\n"
        first, _line, output = self.read_first(take + script).partition("== taken\n")
        if other := first:
            self._display.display(f"{self.host}: waiting up to {lease.SECONDS} s to see whether this run has ended: {first.partition(' ')[2].strip()}")
            for _unused in poll(lease.SECONDS + lease.RENEW_SECONDS, 0.5):
                if (other := self.read_first(take).partition("== taken\n")[0]) != first:
                    break
            if other:
                return other.partition(" ")[2].strip() or "an unknown run", ""
            output = self.read_first(script)
        lease.keep_in_background(self.host, self._run_briefly, description)
        return "", output

    def _run_briefly(self, script: str) -> str:
        with time_limit(lease.SECONDS // 2):
            return self.run_script(script)

    def _list_paths(self, is_server: bool) -> list[str]:
        directories = [path for group, path in (("sso_servers", "/etc/ssod"), ("sso_database", "/etc/postgresql")) if self.host in self.group(group)]
        if self.host in self.group("sso_monitoring"):
            directories.append(self.variables["hostvars"][self.host].get("sso_monitoring_directory", "/etc/prometheus/holdfast"))
        return [*(f"{each}/tls/{name}" for each in directories for name in TLS_FILES), *([old_folder.BACKUP_HISTORY] if is_server else [])]

    def _require_own_connection(self) -> None:
        """In a loop, Ansible gives a host without ansible_connection the kind of connection that the previous item had, such as `local`."""
        if not self._task.delegate_to or self.variables["ansible_delegated_vars"][self.host].get("ansible_connection"):
            return
        if not self._connection.matches_name([self._templar.template(self._task.get_play().connection)]):
            raise AnsibleError("it was not asked: set ansible_connection for it")

    def _is_undefined(self, name: str) -> bool:
        try:
            self._templar.template(self.variables[name])
        except AnsibleUndefinedVariable:
            return True
        except AnsibleError:
            return False  # facts would not help, and the task that needs the value reports the error
        return False
