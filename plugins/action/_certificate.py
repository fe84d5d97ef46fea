# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Gives a service on a host its private key, its certificate and the CAs. It reads the variables of the role pki.

It sets `_sso_certificate`. If that has a `question`, the host needs an answer of the servers first. In the end, it has these members:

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
from ansible_collections.holdfast.sso.plugins.action._tls_files import make_script
from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError
from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import load_certificates
from ansible_collections.holdfast.sso.plugins.module_utils._pki.own_files import read_checked_files
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import Result, add_start_failure_cause
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.nested_action import with_python
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.pki_action import PkiAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder import ca_history
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.admission import admit_host
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.ca_folder import utc_now
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.host_certificate import HostCertificate
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.ownership import certificate_fingerprint, parse_host_files
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.turns import take_turn
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.variables import as_list
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.kept_names import collect_names_in_use
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.names import certificate_name_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.own_files import plan_own_files, read_own_files
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.renewal import Renewal
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.service import Service, read_service

COMPARED_FILES = ("server.pem", "ca.pem", ca_history.FILE_NAME, "revoked.crl")


@dataclasses.dataclass
class Progress:
    """What one step leaves for the next one. The `question` is `trust`, `names` or `key`, and `answers` has each server's."""

    question: str = ""
    arguments: Result = dataclasses.field(default_factory=dict)
    answers: dict[str, Result] = dataclasses.field(default_factory=dict)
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
        if errors := self.check_variables("main") or certificate_name_errors([self.host]):
            raise _Stop(refusal(errors))
        self.progress.lists_server_keys = not self.uses_ca or self.is_true("sso_ca_key_is_lost")
        if self.uses_ca:
            self._use_environment_ca()
        elif self.is_true("_sso_predicts_certificate"):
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
        self._admit(output, is_blank=not any(self.service.path(name) in found for name in COMPARED_FILES))
        if self.is_true("_sso_predicts_certificate") or not self.folder.has(f"{self.folder.issuer}.pem"):  # check mode makes no CA
            self._predict()
            return
        host = HostCertificate(self.folder, self.service, found, self.first_play.get("newer_cas"), self.first_play.get("newer_crl", ""))
        if host.current is None:
            host.require_trusted_issuer()
        if self._task.check_mode and host.current is None and self.service.path("server.key") not in found:  # it may lack its Python, too
            self._predict()
            return
        host = dataclasses.replace(host, names_in_use=self._find_names_in_use(host.dropped_names))
        self._install(host, self.renewal.describe_removal() if timer_file in found else None)
        if warning := ca.ca_expiry_warning(self.folder.read_certificate(self.folder.issuer), self.service.days, utc_now()):
            self._display.warning(warning)

    def _admit(self, output: str, *, is_blank: bool) -> None:
        """Repeat the check of control_node.yml, for people who use a role alone. Then make the CA, if there is none."""
        # A new host does not show whether the environment exists.
        if is_blank and not self.first_play and not self.service.is_client and set(self._list_playing_servers()) - {self.host}:
            self._wait_for("trust")
        answers = self.progress.answers if self.progress.question == "trust" else {}
        results = {name: each for name, each in answers.items() if each.get("rc") == 0} | {self.host: {"rc": 0, "output": output}}
        options = self.describe_folder() | {"known": self.first_play.get("known", []), "is_compared": bool(self.first_play)}
        with take_turn("ca"):
            admitted = self._keep(admit_host(options | {"check_mode": self._task.check_mode}, self.files, results))
            if admitted.get("failed"):
                raise _Stop(admitted | {"_ansible_verbose_always": True})
            if self.make_ca(self.folder.issuer):
                self._result["changed"] = True

    def _find_names_in_use(self, dropped: list[str]) -> list[str]:
        if not dropped:
            return []
        answers = [self.ask("_names_in_use", caller=None, names=dropped, owns_certificate=True)]
        # Only PostgreSQL's certificate is compared with an address that other hosts have in their ssod.toml.
        if self.service.kind == "postgresql" and not set(dropped) <= set(collect_names_in_use(dropped=dropped, results=answers)):
            answers += self._wait_for("names", names=dropped).values()
        return collect_names_in_use(dropped=dropped, results=answers)

    def _install(self, host: HostCertificate, timer: Result | None) -> None:
        """Each call of the module removes the `timer` first, because that could install the files of another CA again."""
        progress = self.progress
        refused = [] if progress.new_certificate else [str(each) for each in as_list(self.variable("sso_certificate_refused_keys"))]
        needs_request = not host.is_kept and not progress.new_certificate and (bool(refused) or host.is_due())
        if needs_request:
            self._issue(host, self._run_module(make_key=True, refused_keys=refused, timer=timer)["request"].encode())
        if progress.question == "key" and not any("revoked" in each for each in progress.answers.values()):
            raise _Stop(self._refuse_new_key())
        files = host.list_missing_files(progress.new_certificate)
        if files or (not needs_request and (timer or refused or not host.has_key)):
            self._run_module(files=files, refused_keys=[] if needs_request else refused, timer=timer)
        installed = next(iter(load_certificates(progress.new_certificate.encode())), host.current)
        if installed and not self._task.check_mode:
            progress.serial = f"{installed.serial_number:x}"
        progress.authorities = [certificate_fingerprint(each) for each in load_certificates(host.trusted.encode())]

    def _issue(self, host: HostCertificate, request: bytes) -> None:
        """In check mode, a key that does not exist yet has no request."""
        if request and not host.is_due(request):
            return
        self.progress.is_issued = self.progress.is_changed = self._result["changed"] = True
        if warning := self.folder.lost_copy_warning():
            self._display.warning(warning)
        if self._task.check_mode:
            return
        new = host.issue(request)
        self.progress.new_certificate = ca.certificate_to_pem(new)
        # The host gets the certificate only after this, so that the next run repeats it after an interruption.
        if key_change := host.describe_key_change(new):
            self._wait_for("key", name=self.host, state="present", **key_change)

    def _refuse_new_key(self) -> Result:
        reasons = [f"{name}: {answer.get('msg', '')}" for name, answer in self.progress.answers.items()]
        return refusal(
            reasons or ["the inventory has no host in the group sso_servers"],
            f"{self.host} gets no certificate, because no server could revoke its earlier keys. That needs a login to one server that reaches"
            " the SSO database. Correct one of these causes, and run this again",
        )

    def _wait_for(self, question: str, **arguments: t.Any) -> dict[str, Result]:
        """Return the answers of the servers. If they were not asked yet, end this step."""
        if self.progress.question == question:
            return self.progress.answers
        if self.progress.question:  # the role asks the servers only once
            raise AnsibleActionFail(f"the files in {self.service.directory} have changed during this task: run this again")
        self.progress.question, self.progress.arguments = question, arguments
        raise _Stop({})

    def _ask_server(self) -> Result:
        """`is_enough` says that no further server need be asked."""
        question, arguments = self.progress.question, self.progress.arguments
        if question != "key" and (self.host == self.service.host or (question == "trust" and self.host not in self._list_playing_servers())):
            return {}
        try:
            self.progress.answers[self.host] = answer = self._put_question(question, arguments)
        except AnsibleError as error:  # another server may work
            self.progress.answers[self.host] = answer = {"msg": error.message}
        self._facts = {}  # Ansible would give them to the host of the play
        in_use = collect_names_in_use(dropped=arguments.get("names", ()), results=[answer])
        is_enough = "revoked" in answer or (question == "names" and set(arguments["names"]) <= set(in_use))
        return {"changed": answer.get("changed", False), "is_enough": is_enough}

    def _put_question(self, question: str, arguments: Result) -> Result:
        if question == "key":
            return self.ask("_client_access", caller=self.variables["hostvars"][self.host].get("sso_operator", "root"), **arguments)
        if question == "names":
            return self.ask("_names_in_use", caller=None, **arguments)
        with self.limit_time(self.variables):
            return {"rc": 0, "output": self.read_first(make_script(map(self.service.path, COMPARED_FILES)))}

    def _list_playing_servers(self) -> list[str]:
        return [name for name in self.group("sso_servers") if name in self.variables["ansible_play_hosts_all"]]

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
