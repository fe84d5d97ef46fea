# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Gives a service on a host its private key, its certificate and the CAs. It reads the variables of the role pki.

It sets `_sso_certificate`. If that has a `question`, the host needs an answer of the `servers` first. In the end, it has these members:

  is_changed         Whether a file on the host has changed.
  is_issued          Whether the environment's CA has issued a certificate.
  lists_server_keys  Whether the servers need a list of each other's keys, or have one.
  serial             The serial number of the certificate, as in ssod's status. Empty in check mode, and with your own CA.
  authorities        The SHA-256 of each trusted CA, as in ssod's status.

Options:
  step  `start` usually does all the work. `ask` gives the question to one server, and `finish` goes on with the answers. `remove_timer` only
        stops the installation of renewed certificates.
"""

from __future__ import annotations

import dataclasses
import functools
import typing as t

from ansible.errors import AnsibleActionFail, AnsibleError
from ansible.template import trust_as_template
from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError
from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import load_certificates
from ansible_collections.holdfast.sso.plugins.module_utils._pki.own_files import read_checked_files
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin import records
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.admission import Answer
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.authorities import utc_now
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.host_certificate import HostCertificate
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.ownership import (
    certificate_fingerprint,
    foreign_ca_errors,
    parse_host_contents,
    parse_host_files,
)
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.session import edit_session, read_session, refuse
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import Result, add_start_failure_cause
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.nested_action import with_python
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.pki_action import PkiAction, keep_answer, read_answers
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.tls_files import make_script
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.turns import take_turn
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.variables import as_list
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.kept_names import collect_names_in_use
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.names import certificate_name_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.own_files import plan_own_files, read_own_files
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.renewal import Renewal
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.service import Service, read_service

COMPARED_FILES = ("server.pem", "ca.pem", "revoked.crl")


@dataclasses.dataclass
class Progress:
    """What one step leaves for the next one. The `question` is `open`, `names`, `store` or `key`. `answers` has each server's, by question."""

    question: str = ""
    servers: t.Sequence[str] = ()
    arguments: Result = dataclasses.field(default_factory=dict)
    answers: dict[str, dict[str, Result]] = dataclasses.field(default_factory=dict)
    key_change: Result = dataclasses.field(default_factory=dict)
    new_certificate: str = ""
    is_changed: bool = False
    is_issued: bool = False
    lists_server_keys: bool = False
    serial: str = ""
    authorities: t.Sequence[str] = ()


class _Stop(Exception):
    """Ends the work with this result."""

    def __init__(self, result: Result) -> None:
        self.result = result


class ActionModule(PkiAction):
    SPEC = {"step": {"type": "str", "choices": ["start", "ask", "finish", "remove_timer"], "default": "start"}}

    def act(self, options: Result) -> Result:
        if options["step"] == "remove_timer":
            return self._execute_module(module_args={"timer": self.renewal.describe_removal()}, task_vars=self.variables)
        self.progress = Progress() if options["step"] == "start" else Progress(**self.variable("_sso_certificate"))
        self._result: Result = {}
        try:
            if options["step"] == "ask":
                self._result = self._ask_server()
            else:
                self.progress.question = ""
                self._converge()
        except _Stop as stop:
            self._result |= stop.result
        self.register_host_variables({"_sso_certificate": dataclasses.asdict(self.progress)})
        return self._result

    @functools.cached_property
    def service(self) -> Service:
        return read_service(self.variables["inventory_hostname"], self.variables["groups"], self.variable)

    @functools.cached_property
    def renewal(self) -> Renewal:
        return Renewal.of(self.service, self.variable("_sso_renewal", {}))

    def _converge(self) -> None:
        if errors := self.check_variables("main", []) or certificate_name_errors([self.host]):
            raise _Stop(refusal(errors))
        self.progress.lists_server_keys = not self.uses_ca or self.is_true("sso_ca_key_is_lost")
        if self.uses_ca:
            self._use_environment_ca()
            return
        if self.service.is_ssod:
            self._open_state()
            self._store_state()
        if self.is_true("_sso_predicts_certificate"):
            self._predict()
        else:
            self._use_own_files()

    def _use_environment_ca(self) -> None:
        # The other members of _sso_renewal may need a service that check mode has not installed.
        name = self._templar.evaluate_expression(trust_as_template("_sso_renewal.service | default(none)"))
        timer_file = Renewal(self.service, self.service.kind if name is None else name).timer_file
        paths = [*map(self.service.path, (*COMPARED_FILES, "server-keys", "server.key")), timer_file]
        output = self.read_first(make_script(paths))
        found = parse_host_files(output)
        self.progress.lists_server_keys |= self.service.path("server-keys") in found
        self._open_state(parse_host_contents(output))
        session = read_session(self.files)
        state = session.state
        known = [*map(certificate_fingerprint, state.known), *session.replaceable]
        refuse(foreign_ca_errors({self.host: parse_host_contents(output)}, known), f"refused: {self.host} belongs to another environment")
        if self.is_true("_sso_predicts_certificate") or not state.authorities:  # check mode makes no CA
            self._predict()
            return
        host = HostCertificate(state, session.records, self.service, found)
        if self._task.check_mode and host.current is None and self.service.path("server.key") not in found:  # it may lack its Python, too
            self._predict()
            return
        host = dataclasses.replace(host, names_in_use=self._find_names_in_use(host.dropped_names))
        self._install(host, self.renewal.describe_removal() if timer_file in found else None)
        if warning := ca.ca_expiry_warning(state.issuer.certificate, self.service.days, utc_now()):
            self._display.warning(warning)
        if not state.issuer.key and not self.is_true("sso_ca_key_is_lost"):
            self._display.warning("the key of the CA is lost, so no certificate is renewed: see docs/operations/control-node.md#if-the-key-is-lost")

    def _open_state(self, own_files: t.Mapping[str, str] | None = None) -> None:
        """Do the work of control_node.yml for people who use a role alone. Then make the state and the CA, if there are none."""
        if not ((session := read_session(self.files)).has_key and session.is_locked):
            self._wait_for("open", self.servers)
            if own_files and self.host not in read_answers():
                keep_answer(self.host, Answer(own_files))
            with take_turn("admission"):
                if not ((session := read_session(self.files)).has_key and session.is_locked):
                    self.admit(may_begin=self.service.kind in ("ssod", "postgresql"))
        if self.service.is_ssod and self.host == self.variable("sso_new_server"):  # add_server.yml does not run the role master
            with edit_session(self.files) as session:
                session.backup_keepers = [self.host]
        if not self.is_true("_sso_stores_later") and self.complete_state():
            self._result["changed"] = True

    def _store_state(self) -> None:
        """No host gets a certificate or a list before the servers have it."""
        session = read_session(self.files)
        if "store" in self.progress.answers:
            refuse(session.unstored_errors(), "refused")
        elif self.is_true("_sso_stores_later"):
            refuse(["an earlier run has not finished a change of the environment's state: run site.yml first"] if session.required else [])
        elif takers := session.list_takers(only_with=self.host):
            if not self._task.check_mode:
                self._wait_for("store", takers)
            self._result["changed"] = True

    def _find_names_in_use(self, dropped: list[str]) -> list[str]:
        if not dropped:
            return []
        answers = [self.ask("_names_in_use", caller=None, names=dropped, owns_certificate=True)]
        # Only PostgreSQL's certificate is compared with an address that other hosts have in their ssod.toml.
        if self.service.kind == "postgresql" and not set(dropped) <= set(collect_names_in_use(dropped=dropped, results=answers)):
            answers += self._wait_for("names", self.group("sso_servers"), names=dropped).values()
        return collect_names_in_use(dropped=dropped, results=answers)

    def _install(self, host: HostCertificate, timer: Result | None) -> None:
        """Each call of the module removes the `timer` first, because that could install the files of another CA again."""
        progress = self.progress
        refused = [] if progress.new_certificate else [str(each) for each in as_list(self.variable("sso_certificate_refused_keys"))]
        needs_request = not host.is_kept and not progress.new_certificate and (bool(refused) or host.is_due())
        if needs_request:
            self._issue(host, self._run_module(make_key=True, refused_keys=refused, timer=timer)["request"].encode())
        self._store_state()
        # The host gets the certificate only after this, so that the next run repeats it after an interruption.
        if progress.key_change:
            answers = self._wait_for("key", self.group("sso_servers"), name=self.host, state="present", **progress.key_change)
            if not any("revoked" in each for each in answers.values()):
                raise _Stop(self._refuse_new_key(answers))
        files = host.list_missing_files(progress.new_certificate)
        if files or (not needs_request and (timer or refused or not host.has_key)):
            self._run_module(files=files, refused_keys=[] if needs_request else refused, timer=timer)
        installed = next(iter(load_certificates(progress.new_certificate.encode())), host.current)
        if installed and not self._task.check_mode:
            progress.serial = f"{installed.serial_number:x}"
        progress.authorities = [certificate_fingerprint(each) for each in load_certificates(host.state.trusted_pem.encode())]

    def _issue(self, host: HostCertificate, request: bytes) -> None:
        """In check mode, a key that does not exist yet has no request."""
        if request and not host.is_due(request):
            return
        self.progress.is_issued = self.progress.is_changed = self._result["changed"] = True
        if self._task.check_mode:
            return
        new = host.issue(request)
        self.progress.new_certificate, self.progress.key_change = ca.certificate_to_pem(new), host.describe_key_change(new)
        with edit_session(self.files) as session:
            session.records |= records.make_record(records.HOST, new)
        self.progress.answers.pop("store", None)

    def _refuse_new_key(self, answers: dict[str, Result]) -> Result:
        reasons = [f"{name}: {answer.get('msg', '')}" for name, answer in answers.items()]
        return refusal(
            reasons or ["the inventory has no host in the group sso_servers"],
            f"{self.host} gets no certificate, because no server could revoke its earlier keys. That needs a login to one server that reaches"
            " the SSO database. Correct one of these causes, and run this again",
        )

    def _wait_for(self, question: str, servers: t.Sequence[str], **arguments: t.Any) -> dict[str, Result]:
        """Return the answers of these servers. If they were not asked yet, end this step."""
        if question in self.progress.answers:
            return self.progress.answers[question]
        self.progress.question, self.progress.servers, self.progress.arguments = question, servers, arguments
        self.progress.answers[question] = {}
        raise _Stop({})

    def _ask_server(self) -> Result:
        """`is_enough` says that no further server need be asked."""
        question, arguments = self.progress.question, self.progress.arguments
        if question == "open":
            with take_turn(f"opening {self.host}") as note:  # other hosts of the play may have the same question
                if not note.read():
                    self.read_host(takes_lock=True)
                    note.write("asked")
            return {"is_enough": self.has_asked_enough()}
        if question == "store":
            return {"changed": self.store_on_host()}
        if question == "names" and self.host == self.service.host:
            return {}
        caller = self.variables["hostvars"][self.host].get("sso_operator", "root") if question == "key" else None
        try:
            answer = self.ask("_client_access" if question == "key" else "_names_in_use", caller=caller, **arguments)
        except AnsibleError as error:  # another server may work
            answer = {"msg": error.message}
        self.progress.answers[question][self.host] = answer
        self._facts = {}  # Ansible would give them to the host of the play
        in_use = collect_names_in_use(dropped=arguments.get("names", ()), results=[answer])
        is_enough = "revoked" in answer or (question == "names" and set(arguments["names"]) <= set(in_use))
        return {"changed": answer.get("changed", False), "is_enough": is_enough}

    def _use_own_files(self) -> None:
        own = read_own_files(self.service, self.variables["groups"], self.variable)
        plan = plan_own_files(own)
        if plan["errors"]:
            raise _Stop(refusal(plan["errors"]))
        if own.are_remote:
            timer = self.renewal.describe(self.variable("sso_certificate_python"), plan["sources"], plan["requirements"]) if self.renewal.name else None
            self._run_module(sources=plan["sources"], requirements=plan["requirements"], timer=timer)
            return
        paths = {name: self._find_needle("files", path) for name, path in plan["sources"].items()}
        try:
            certificate, _key, authorities = read_checked_files(paths, plan["requirements"], self.files.read)
        except SsodError as error:
            raise AnsibleActionFail(error.detail) from None
        files = {"server.pem": certificate.content.decode(errors="replace"), "ca.pem": authorities.content.decode(errors="replace")}
        options = {"files": files, "needs_matching_key": True, "timer": self.renewal.describe_removal()}
        if self._run_module(**options).get("lacks_key"):
            self._run_module(**options, new_key_file=self._send_key(paths["key"]))

    def _send_key(self, path: str) -> str:
        """Copy the key to Ansible's private directory on the host, as the module `copy` does. As an option, it could be in a log."""
        directory = self._connection._shell.tmpdir or self._make_tmp_path()
        copy = self._connection._shell.join_path(directory, "server.key")
        with self.files.decrypted_path(path) as plain:
            self._transfer_file(plain, copy)
        self._fixup_perms2((directory, copy), execute=False)
        return str(copy)

    def _predict(self) -> None:
        self.progress.is_changed = True
        message = f"{self.host} would get a private key, a certificate and the CA, in {self.service.directory}"
        self._result |= {"changed": True, "msg": message, "_ansible_verbose_always": True}

    def _run_module(self, **options: t.Any) -> Result:
        service = self.service
        key = {"directory": service.directory, "owner": service.owner, "group": service.group, "key_mode": service.key_mode}
        # A variable of the task could not choose the Python, because the user's -e overrides it.
        variables = with_python(self.variables, self.variable("sso_certificate_python"))
        arguments = {name: each for name, each in (key | options).items() if each is not None}
        result = add_start_failure_cause(self._keep(self._execute_module(module_args=arguments, task_vars=variables)))
        if result.get("failed"):
            raise _Stop(result)
        if result.get("changed"):
            self.progress.is_changed = self._result["changed"] = True
        if result.get("diff"):
            self._result["diff"] = [*self._result.get("diff", ()), *result["diff"]]
        return result
