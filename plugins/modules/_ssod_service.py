#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Start, reload or restart ssod."""

from __future__ import annotations

DOCUMENTATION = r"""
module: _ssod_service
short_description: "Private: start, reload or restart ssod"
version_added: 0.6.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Each state fails with what C(ssod) has logged if it does not start.
  - Only the roles of this collection use this module. It can change in any release.
options:
  state:
    description:
      - V(started) starts and enables C(ssod), and reloads a new certificate. It returns C(needs_restart) if C(ssod) runs another version or
        configuration, and a C(refusal) if that restart would lose the only keyring.
      - V(restarted) checks that again, switches the version, and waits until the server works as before.
      - V(reloaded) only reloads a new certificate.
      - V(working) waits until the server reaches the SSO database.
    type: str
    choices: ["started", "reloaded", "restarted", "working"]
    required: true
  force:
    description: Whether V(restarted) neither checks nor waits. The caller must know that the server gets its keyring back.
    type: bool
    default: false
  needs_master:
    description: Whether V(working) also waits until the server reaches the master.
    type: bool
    default: false
  has_new_files:
    description: Whether check mode has left out a change that needs a restart.
    type: bool
    default: false
  has_new_certificate:
    description: Whether the certificate may have changed since the survey.
    type: bool
    default: false
  server:
    description: What the inventory says of this server. The action sets it.
    type: dict
    default: {}
  installation:
    description: The result of M(holdfast.sso._ssod_install) on this host. The action sets it.
    type: dict
extends_documentation_fragment:
  - holdfast.sso._ssod
  - holdfast.sso._attributes
"""

EXAMPLES = r"""
- name: Start, reload or restart ssod
  holdfast.sso._ssod_service:
    state: started
"""

RETURN = r"""#"""

import contextlib
import os
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError
from ansible_collections.holdfast.sso.plugins.module_utils._api.module import Fields, SsoModule
from ansible_collections.holdfast.sso.plugins.module_utils._api.polling import poll
from ansible_collections.holdfast.sso.plugins.module_utils._api.views import status_view
from ansible_collections.holdfast.sso.plugins.module_utils._host.programs import as_user, make_shell, run_program
from ansible_collections.holdfast.sso.plugins.module_utils._ssod import builds, config, host_state, layout, service

SPEC: dict[str, t.Any] = {
    "state": {"type": "str", "choices": ["started", "reloaded", "restarted", "working"], "required": True},
    "force": {"type": "bool", "default": False},
    "needs_master": {"type": "bool", "default": False},
    "has_new_files": {"type": "bool", "default": False},
    "has_new_certificate": {"type": "bool", "default": False},
    "server": {"type": "dict", "default": {}},
    "installation": {"type": "dict"},
}
DATABASE_SECONDS = 25
RETURN_SECONDS = 45
ATTACH_SECONDS = 75
# The pause ends by itself if the master does not come back. Until then, nobody encrypts.
TAKEOVER_PAUSE = "45s"
# The field leaves out what systemd writes about each of its attempts. systemd gives a start 90 s.
READ_LOG = "journalctl --sync; journalctl --quiet --output=cat --since=-100s --lines=15 _SYSTEMD_UNIT=ssod.service"


class Service:
    def __init__(self, module: SsoModule) -> None:
        self.module = module
        self.wanted = module.params["server"]
        self.installation = builds.Installation.from_fields(module.params["installation"])

    def read_status(self) -> Fields:
        try:
            return status_view(self.module.api.get("status"))
        except SsodError as error:
            return {"msg": error.full_message()}

    def read_server(self) -> service.Server:
        return service.Server(self.read_status(), self.wanted["may_become_master"], os.path.exists(layout.SEALED_KEYRING), self.wanted["database_has_master"])

    def control(self, verb: str) -> None:
        """Enable ssod, and start or restart it."""
        run_program(self.module, ["systemctl", "enable", "--no-reload", "ssod.service"])
        run_program(self.module, ["systemctl", "daemon-reload"])
        try:
            run_program(self.module, ["systemctl", verb, "ssod.service"], "ssod does not start")
        except SsodError as error:
            lines = list(dict.fromkeys(make_shell(self.module)(READ_LOG).splitlines()))
            self.module.fail_json(msg=error.detail, ssod_log=lines, changed=True)

    def switch(self) -> None:
        if not self.installation.is_current:
            builds.switch(self.installation, [layout.CONFIG, layout.UNIT])

    def start(self) -> Fields:
        found = {"unit": host_state.read_unit(make_shell(self.module), self.wanted["fingerprints"])}
        is_active, due = found["unit"]["is_active"], service.differences(found, self.module.params)
        needs_restart = "restart" in due or (is_active and self.module.check_mode and self.module.params["has_new_files"])
        server = self.read_server()
        refusal = self.explain_lost_master(server) if needs_restart and server.would_lose_keyring else ""
        if "start" in due and not self.module.check_mode:
            if not is_active:
                self.switch()
            # systemd starts a failed ssod again as soon as a step repairs the cause, perhaps before the other steps.
            self.control("start" if is_active else "restart")
        if "reload" in due:
            self.reload()
        result = {"changed": "start" in due or "reload" in due, "needs_restart": needs_restart, "refusal": refusal}
        return result | {"is_attached": server.own.get("state") == "attached", "name": self.wanted["name"], "restart_rank": server.restart_rank}

    def reload(self) -> Fields:
        is_stale = bool(host_state.read_unit(make_shell(self.module), {"reload": layout.fingerprints([])["reload"]})["stale"])
        if is_stale and not self.module.check_mode:
            run_program(self.module, ["systemctl", "reload", "ssod.service"], "ssod has not read its new certificate")
        return {"changed": is_stale}

    def explain_lost_master(self, server: service.Server) -> str:
        master = server.own["master"]
        if self.wanted["is_limited"]:
            otherwise = "If the master works, run this without --limit"
        else:
            otherwise = f"If the master has a new address, first run this with --limit {master or 'MASTER'}"
        return (
            f"new settings or a new version wait for a restart of ssod, and no server was restarted: {server.own['name']} cannot reach the master"
            f" ({master or 'nobody'}), and a restart would delete the keyring with which it decrypts. Next: status.yml shows whether the master is"
            f" lost, and what to do. Then run this again. {otherwise}"
        )

    def restart(self) -> Fields:
        server, is_forced = self.read_server(), self.module.params["force"]
        if not is_forced:
            self.require_safe_restart(server)
        if self.module.check_mode:
            return {"changed": True}
        with self.pausing_takeovers(server):
            self.switch()
            self.control("restart")
            if not is_forced:
                self.wait_until_back(server)
        return {"changed": True}

    def require_safe_restart(self, server: service.Server) -> None:
        name = server.own.get("name")
        if server.would_lose_keyring:
            raise SsodError(
                "restart-refused",
                f"the master was lost during this run: {name} was not restarted, because it would lose the keyring with which it decrypts, and"
                " no server after it was restarted",
                "status.yml shows whether the others have lost it too, and what to do. Then run this again",
            )
        if server.is_named_master and not server.may_become_master and self.wanted["keeps_master"]:
            if not self.module.check_mode:
                config.read_as_standby().write(self.module)
            raise SsodError("restart-refused", f"{name} has become the master during this run, and was not restarted as a plain server", "run this again")

    @contextlib.contextmanager
    def pausing_takeovers(self, server: service.Server) -> t.Iterator[None]:
        """A restart can take longer than a standby waits. If a command fails, a takeover is the worst that can happen."""
        if not self.wanted["has_takeovers"] or server.own.get("mastership", "passive") == "passive":
            yield
            return
        command = as_user(self.module.params["caller"], f"{layout.CURRENT}/bin/ssoctl", "master")
        reason = f"a playbook restarts {server.own['name']}"
        self.module.run_command([*command, "pause", "--for", TAKEOVER_PAUSE, reason])
        try:
            yield
        finally:
            self.module.run_command([*command, "resume", reason])

    def wait_until_back(self, before: service.Server) -> None:
        is_back, status = self.wait_for(RETURN_SECONDS, lambda status: service.is_back(before.status, status, self.installation.version))
        if is_back:
            return
        way_back = "" if self.installation.is_current else f"; or go back to {self.installation.version_before} with the site.yml of its release"
        raise SsodError(
            "server-not-back",
            f"the server was restarted and did not return to its earlier state, so no other server was restarted: {describe(status)}",
            f"see `journalctl -u ssod` there, fix it, then run this again{way_back}",
        )

    def wait_until_working(self) -> Fields:
        if self.module.check_mode:  # it has neither started ssod, nor given it a new configuration
            return {"changed": False}
        is_reached, status = self.wait_for(DATABASE_SECONDS, lambda status: status.get("database", {}).get("reachable"))
        if not is_reached:
            detail = status.get("database", {}).get("detail") or describe(status)
            raise SsodError("database-unavailable", f"this server does not reach the SSO database: {detail}", "correct that, and run this again")
        if self.module.params["needs_master"]:
            is_reached, status = self.wait_for(ATTACH_SECONDS, lambda status: status.get("server", {}).get("state") == "attached")
        if not is_reached:
            raise SsodError(
                "server-cut-off",
                f"this server reached the master before the restarts, and no longer does: {describe(status)}",
                "check sso_address, sso_listen and the firewall of the master, and run this again",
            )
        return {"changed": False}

    def wait_for(self, seconds: int, condition: t.Callable[[Fields], object]) -> tuple[bool, Fields]:
        """Whether the status has met the condition in time, and the last status."""
        for _unused in poll(seconds, 0.2):
            if condition(status := self.read_status()):
                return True, status
        return False, status


def describe(status: Fields) -> str:
    return str(status["server"]["sentence"] if "server" in status else status["msg"])


def main() -> None:
    module = SsoModule(SPEC)
    ssod = Service(module)
    with module.reporting_errors():
        module.exit_json(
            **{"started": ssod.start, "reloaded": ssod.reload, "restarted": ssod.restart, "working": ssod.wait_until_working}[module.params["state"]]()
        )


if __name__ == "__main__":
    main()
