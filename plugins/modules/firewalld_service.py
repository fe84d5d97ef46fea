#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Opens ports in firewalld, now and after a reboot."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: firewalld_service
short_description: "Internal: open the ports of a service in firewalld"
version_added: 0.2.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Defines a service with these ports, and adds it to a zone. If firewalld does not run, the module does nothing.
  - It does not reload firewalld, because that would delete the rules that others have added at run time. Until the next reload, the zone
    lists the ports instead of the service.
options:
  name:
    description: The name of the service.
    type: str
    required: true
  ports:
    description: All ports of the service, such as V(7443/tcp).
    type: list
    elements: str
    required: true
  zone:
    description: The zone.
    type: str
    required: true
extends_documentation_fragment:
  - holdfast.sso._attributes
attributes:
  diff_mode:
    support: full
"""

EXAMPLES = r"""
- name: Open the port of ssod
  holdfast.sso.firewalld_service:
    name: holdfast-ssod
    ports: [7443/tcp]
    zone: public
  become: true
"""

RETURN = r"""
commands:
  description: The calls of C(firewall-cmd) that were needed.
  returned: success
  type: list
  elements: str
"""

import typing as t

from ansible.module_utils.basic import AnsibleModule

SPEC: dict[str, t.Any] = {
    "name": {"type": "str", "required": True},
    "ports": {"type": "list", "elements": "str", "required": True},
    "zone": {"type": "str", "required": True},
}


def plan_commands(ask: t.Callable[..., list[str]], name: str, ports: set[str], zone: str) -> list[list[str]]:
    """The arguments of firewall-cmd that make the missing changes. `ask` returns the words of an answer of firewall-cmd."""
    service, in_zone = f"--service={name}", f"--zone={zone}"
    is_defined = name in ask("--permanent", "--get-services")
    saved = set(ask("--permanent", service, "--get-ports")) if is_defined else set()
    running = set(ask(in_zone, "--list-ports"))
    loaded = set(ask(f"--info-service={name}")) if name in ask(in_zone, "--list-services") else set()
    commands = [] if is_defined else [["--permanent", f"--new-service={name}"]]
    commands += [[in_zone, f"--remove-port={port}"] for port in sorted((saved - ports) & running)]
    commands += [["--permanent", service, f"--remove-port={port}"] for port in sorted(saved - ports)]
    commands += [["--permanent", service, f"--add-port={port}"] for port in sorted(ports - saved)]
    if name not in ask("--permanent", in_zone, "--list-services"):
        commands.append(["--permanent", in_zone, f"--add-service={name}"])
    return commands + [[in_zone, f"--add-port={port}"] for port in sorted(ports - running - loaded)]


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    program, zone = module.get_bin_path("firewall-cmd"), module.params["zone"]
    if not program or module.run_command(["systemctl", "--quiet", "is-active", "firewalld.service"])[0] != 0:
        module.exit_json(changed=False, commands=[])

    def ask(*arguments: str) -> list[str]:
        return str(module.run_command([program, *arguments], check_rc=True, expand_user_and_vars=False)[1]).split()

    if zone not in (zones := ask("--get-zones")):
        module.fail_json(msg=f"firewalld has no zone {zone} on this host: set sso_firewalld_zone to one of {', '.join(zones)}")
    commands = plan_commands(ask, module.params["name"], set(module.params["ports"]), zone)
    for arguments in [] if module.check_mode else commands:
        ask(*arguments)
    lines = [" ".join(["firewall-cmd", *arguments]) for arguments in commands]
    module.exit_json(changed=bool(commands), commands=lines, diff={"prepared": "\n".join(lines)})


if __name__ == "__main__":
    main()
