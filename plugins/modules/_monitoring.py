#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Configure Prometheus and Alertmanager for an environment."""

from __future__ import annotations

DOCUMENTATION = r"""
module: _monitoring
short_description: "Private: configure Prometheus and Alertmanager for an environment"
version_added: 0.6.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - It writes no file unless C(promtool) and C(amtool) accept all new ones.
  - It compares the files with what the services have read, so the next run completes an interrupted one.
  - Only the roles of this collection use this module. It can change in any release.
options:
  state:
    description: V(surveyed) only reads. V(prepared) makes the directories. V(present) writes the files, and runs the services with them.
    type: str
    choices: [surveyed, prepared, present]
    required: true
  wanted:
    description: What the inventory says. The action reads it from the variables of the role.
    type: dict
    required: true
  files:
    description: The C(path) and the C(content) of each file, and the command for its C(check).
    type: list
    elements: dict
    default: []
  alertmanager:
    description: The text of C(alertmanager.yml), whose receivers may hold passwords.
    type: str
attributes:
  diff_mode:
    support: full
extends_documentation_fragment:
  - holdfast.sso._ssod
  - holdfast.sso._attributes
"""

EXAMPLES = r"""
- name: Write the files, and run the services with them
  holdfast.sso._monitoring:
    state: present
"""

RETURN = r"""#"""

import glob
import http.client
import json
import os
import re
import shlex
import socket
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError
from ansible_collections.holdfast.sso.plugins.module_utils._api.module import Fields, SsoModule
from ansible_collections.holdfast.sso.plugins.module_utils._api.polling import poll
from ansible_collections.holdfast.sso.plugins.module_utils._host.managed_files import ManagedFile, make_directory
from ansible_collections.holdfast.sso.plugins.module_utils._host.packages import find_missing_packages
from ansible_collections.holdfast.sso.plugins.module_utils._host.programs import find_fault, make_shell, run_program
from ansible_collections.holdfast.sso.plugins.module_utils._ssod.host_state import describe_files, find_lines, read_file

SPEC: dict[str, t.Any] = {
    "state": {"type": "str", "choices": ["surveyed", "prepared", "present"], "required": True},
    "wanted": {"type": "dict", "required": True},
    "files": {"type": "list", "elements": "dict", "default": []},
    "alertmanager": {"type": "str", "no_log": True},
}
DIRECTORY_PERMISSIONS = "0755 root root"
CONNECT_SECONDS = 5


def list_outdated_directories(paths: t.Sequence[str]) -> list[str]:
    found = describe_files([], paths)
    return [path for path in paths if found.get(path) != {"permissions": DIRECTORY_PERMISSIONS}]


def make_directories(module: SsoModule, paths: t.Sequence[str]) -> list[Fields]:
    outdated = list_outdated_directories(paths)
    for path in () if module.check_mode else outdated:
        make_directory(module, path, DIRECTORY_PERMISSIONS)
    return [{"prepared": f"directory {path} ({DIRECTORY_PERMISSIONS})"} for path in outdated]


def is_listening(host: str, port: int) -> bool:
    try:
        socket.create_connection((host.strip("[]"), port), CONNECT_SECONDS).close()
    except OSError:
        return False
    return True


def list_signs_of_others(module: SsoModule, name: str, unit: Fields, listen: str) -> list[str]:
    """A changed configuration, a changed unit, or a port that is in use, for example by a container. A unit that we have extended has none."""
    if os.path.exists(unit["dropin"]):
        return []
    shell, directory = make_shell(module), os.path.dirname(unit["dropin"])
    signs = [line for line in shell(f"dpkg --verify {name}").splitlines() if " c /etc/" in line]
    signs += glob.glob(os.path.splitext(directory)[0]) + sorted(glob.glob(f"{directory}/*.conf"))
    if shell(f"systemctl is-active {name}.service") != "active" and is_listening(listen, unit["port"]):
        signs.append(f"port {unit['port']} is in use")
    return signs


def survey(module: SsoModule, wanted: Fields) -> Fields:
    directory = wanted["directory"]
    return {
        "configured_by_others": [sign for name, unit in wanted["units"].items() for sign in list_signs_of_others(module, name, unit, wanted["listen"])],
        "has_user": module.run_command(["id", wanted["user"]])[0] == 0,
        "missing_packages": find_missing_packages(module, wanted["package_manager"], wanted["packages"]),
        "lacks_directories": bool(list_outdated_directories(wanted["directories"])),
        "has_tls_directory": os.path.isdir(f"{directory}/tls"),
        "servers": read_file(f"{directory}/servers.json").decode(errors="replace"),
        # The rest of the file may have passwords.
        "listeners": "\n".join(find_lines(f"{directory}/alertmanager.yml", r'  - \{"name": "event-listeners"')),
    }


def check_receiver(module: SsoModule, content: str) -> None:
    """amtool prints values in quotes, and they may be secret."""
    if not (fault := find_fault(module, ["amtool", "check-config", "%s"], content)):
        return
    if "FAILED: " not in fault:
        raise SsodError("program-failed", "amtool could not check the configuration of Alertmanager")
    reason = " ".join(re.sub(r'`[^`]*`|"[^"]*"', "********", fault.partition("FAILED: ")[2].partition("\namtool: ")[0]).split())
    advice = "Write it as one of Alertmanager's receivers, without its name"
    module.fail_json(msg="refused", reasons=[f"Alertmanager does not accept sso_alertmanager_receiver: {reason}. {advice}"])


def write_files(module: SsoModule, wanted: Fields) -> dict[str, Fields]:
    """Return the diff of each file that differs."""
    checks = {ManagedFile(each["path"], each["content"]): each["check"] for each in module.params["files"]}
    secret = ManagedFile(f"{wanted['directory']}/alertmanager.yml", module.params["alertmanager"] or "", f"0640 root {wanted['user']}")
    files = [*checks, *([secret] if secret.content else [])]
    found = describe_files([each.path for each in files], [])
    outdated = [each for each in files if each.differs(found)]
    diffs = {each.path: {"prepared": f"{each.path} changes, and may hold passwords"} if each is secret else each.diff(found) for each in outdated}
    if module.check_mode:
        return diffs
    for each in outdated:
        if each is secret:
            check_receiver(module, each.content)
        elif checks[each] and (fault := find_fault(module, checks[each], each.content)):
            raise SsodError("settings-refused", f"Prometheus does not accept the new {each.path}: {fault}")
    for each in outdated:
        each.write(module)
    return diffs


def choose_verb(module: SsoModule, name: str, unit: Fields, written: t.Collection[str]) -> str:
    """What a service needs to use its files, or "". Its unit stamps the checksums of what it has read. In check mode, nothing was `written` yet."""
    shell = make_shell(module)

    def is_stale(paths: t.Sequence[str], stamp: str) -> bool:
        is_predicted = module.check_mode and any(path in written for path in paths)
        return is_predicted or shell(shlex.join(["sha256sum", *paths])) != read_file(f"{unit['stamp']}.{stamp}").decode(errors="replace").strip()

    if shell(f"systemctl is-enabled {name}; systemctl is-active {name}").split() != ["enabled", "active"] or is_stale([unit["dropin"]], "started"):
        return "restart"
    return "reload" if is_stale(unit["files"], "reloaded") else ""


def list_unreached(servers: t.Sequence[str], targets: t.Sequence[Fields]) -> list[str]:
    """Each server that Prometheus does not reach, with its address and the error. `targets` are Prometheus's active ones."""
    found = {name: next((each for each in targets if each["labels"].get("server") == name), {}) for name in sorted(servers)}
    return [
        f"{name} ({target.get('scrapeUrl', 'no target yet')}): {target.get('lastError') or 'not asked yet'}"
        for name, target in found.items()
        if target.get("health") != "up"
    ]


def wait_for_targets(wanted: Fields) -> list[str]:
    """Wait for two scrapes, and 30 s more for a server that is restarting. Return the servers that Prometheus still does not reach."""
    for _attempt in poll(2 * wanted["scrape_seconds"] + 30, 0.5):
        connection = http.client.HTTPConnection(wanted["address"], timeout=CONNECT_SECONDS)
        try:
            connection.request("GET", "/api/v1/targets?state=active")
            unreached, failure = list_unreached(wanted["servers"], json.load(connection.getresponse())["data"]["activeTargets"]), ""
        except (OSError, http.client.HTTPException, ValueError, KeyError) as error:
            unreached, failure = [], repr(error)
        finally:
            connection.close()
        if not unreached and not failure:
            break
    if failure:
        raise SsodError("prometheus-unavailable", f"Prometheus does not answer at {wanted['address']}: {failure}", "see `journalctl -u prometheus`")
    return unreached


def converge(module: SsoModule, wanted: Fields, diff: list[Fields]) -> Fields:
    diff += make_directories(module, [os.path.dirname(unit["dropin"]) for unit in wanted["units"].values()])
    written = write_files(module, wanted)
    diff += written.values()
    for name, unit in wanted["units"].items():
        if verb := choose_verb(module, name, unit, written):
            diff.append({"prepared": f"{verb} {name}"})
        if verb == "restart" and not module.check_mode:
            run_program(module, ["systemctl", "enable", "--no-reload", f"{name}.service"])
            run_program(module, ["systemctl", "daemon-reload"])
        if verb and not module.check_mode:
            run_program(module, ["systemctl", verb, f"{name}.service"], f"{name} does not {verb}")
    return {"unreached": wait_for_targets(wanted) if wanted["units"] and not module.check_mode else []}


def main() -> None:
    module = SsoModule(SPEC)
    state, wanted = module.params["state"], module.params["wanted"]
    os.umask(0o022)
    diff: list[Fields] = []
    with module.reporting_errors(lambda: {"changed": bool(diff)}):
        if state == "surveyed":
            module.exit_unchanged(**survey(module, wanted))
        if state == "prepared":
            diff += make_directories(module, wanted["directories"])
        result = converge(module, wanted, diff) if state == "present" else {}
        module.exit_json(changed=bool(diff), diff=diff, **result)


if __name__ == "__main__":
    main()
