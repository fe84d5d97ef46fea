#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Adds elements to the configuration of a Pacemaker cluster, or removes them. All other elements stay unchanged."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: cluster_configuration
short_description: "Internal: add elements to the configuration of a Pacemaker cluster, or remove them"
version_added: 0.1.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Reads the cluster's configuration (its CIB), and adds the given elements in one step. An element is identified by its id. If the cluster
    has a different element with this id, the module replaces it as a whole. Everything else in the cluster stays as it is.
  - A resource that a person has stopped, or taken out of the cluster's control, stays so, unless O(xml) names that meta attribute.
  - The module does not overwrite changes by others. If the CIB has changed since it was read, the module reads and compares it again.
  - It works with Pacemaker 2.1 and 3.0, and with configurations in an older schema. Run it as V(root) on one member of the cluster.
  - The diff masks values whose name contains C(pass), C(secret), C(token) or C(key). No result contains O(xml).
  - With C(display_args_to_stdout), Ansible prints the options of a task. So if O(xml) contains a password, set C(no_log).
options:
  xml:
    description:
      - A C(configuration) element that contains sections such as C(resources), C(constraints), C(rsc_defaults) and C(op_defaults). Every
        element directly below a section needs an id.
      - For properties of the cluster, use O(properties). A section C(crm_config) is refused, because the cluster writes there too.
    type: str
    default: "<configuration/>"
  owned:
    description:
      - A C(configuration) element with everything that O(xml) may have contained in earlier runs. The ids are enough. If O(xml) no longer
        contains one of these elements, the module removes it from the cluster in the same step, as with O(state=absent).
    type: str
    default: "<configuration/>"
  properties:
    description:
      - Properties of the cluster, such as C(stonith-enabled). Other properties stay as they are.
      - Pacemaker 3.0.2 has renamed some, such as C(stonith-enabled) to C(fencing-enabled). An old name also sets the new one, if the cluster has
        that. If you give both, both get the value of the new one.
    type: dict
    default: {}
  nodes:
    description:
      - The only nodes that may run the resources of O(xml), by their names in the cluster. The module adds constraints where they are
        needed.
      - By default the cluster decides. A cluster with C(symmetric-cluster=false) then runs only resources that have their own constraint.
    type: list
    elements: str
    default: []
  state:
    description:
      - V(present) adds or replaces the elements.
      - V(absent) removes the elements with the ids in O(xml), and the constraints that C(crm_resource --move) and C(--ban) have left for
        them. Pacemaker stops what was running. Afterwards, the module removes their history and promotion scores.
    type: str
    choices: [present, absent]
    default: present
  wait:
    description:
      - Seconds to wait after a change until the cluster has nothing left to do. With V(0), the module does not wait.
    type: int
    default: 60
requirements:
  - Pacemaker's command-line tools (Debian's C(pacemaker-cli-utils)), and a running cluster that has a quorum.
extends_documentation_fragment:
  - holdfast.sso._attributes
attributes:
  check_mode:
    details:
      - Check mode also refuses what Pacemaker's schema would refuse.
  diff_mode:
    description: In diff mode, the task shows what changed. Secrets of fence devices are masked.
    support: full
"""

EXAMPLES = r"""
- name: An address that the cluster keeps on one member
  holdfast.sso.cluster_configuration:
    xml: |
      <configuration>
        <resources>
          <primitive id="service-address" class="ocf" provider="heartbeat" type="IPaddr2">
            <instance_attributes id="service-address-attributes">
              <nvpair id="service-address-ip" name="ip" value="192.0.2.50"/>
              <nvpair id="service-address-prefix" name="cidr_netmask" value="24"/>
            </instance_attributes>
          </primitive>
        </resources>
      </configuration>
    properties:
      stonith-enabled: true

- name: Show what would change
  holdfast.sso.cluster_configuration:
    xml: "{{ lookup('ansible.builtin.template', 'resources.xml.j2') }}"
  check_mode: true
  diff: true

- name: An element that the template no longer contains is removed
  holdfast.sso.cluster_configuration:
    xml: "{{ lookup('ansible.builtin.template', 'resources.xml.j2') }}"
    owned: '<configuration><resources><primitive id="service-address"/></resources></configuration>'

- name: The address is removed
  holdfast.sso.cluster_configuration:
    xml: '<configuration><resources><primitive id="service-address"/></resources></configuration>'
    state: absent
"""

RETURN = r"""
changes:
  description: What was changed. In check mode, what would be changed.
  returned: success
  type: list
  elements: dict
  contains:
    action:
      description: V(add), V(replace) or V(remove).
      type: str
    section:
      description: The section, such as C(resources).
      type: str
    id:
      description: The element's id.
      type: str
faults:
  description: Every reason for a refusal.
  returned: when the configuration is refused
  type: list
  elements: str
"""

import contextlib
import os
import re
import tempfile
import typing as t
import xml.etree.ElementTree as ET

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.holdfast.sso.plugins.module_utils._pacemaker.cib import (
    CibChange,
    CibError,
    cib_with_changes,
    format_cib_diff,
    mask_cib_secrets,
    obsolete_cib_elements,
    parse_desired_cib,
    plan_cib_removals,
    plan_cib_updates,
)
from ansible_collections.holdfast.sso.plugins.module_utils._pacemaker.compat import adapt_cib_to_cluster, find_placement_constraints

SPEC: dict[str, t.Any] = {
    # `xml` contains the parameters of fence devices, so it must not be in a result or a log.
    "xml": {"type": "str", "default": "<configuration/>", "no_log": True},
    "owned": {"type": "str", "default": "<configuration/>"},
    "properties": {"type": "dict", "default": {}},
    "nodes": {"type": "list", "elements": "str", "default": []},
    "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
    "wait": {"type": "int", "default": 60},
}
# Exit codes of Pacemaker's tools (crm_exit_t).
CRM_EXIT_INVALID_CONFIG = 78
CRM_EXIT_NOT_CONNECTED = 102
CRM_EXIT_OUTDATED_CIB = 103
CRM_EXIT_NO_QUORUM = 106
CRM_EXIT_TIMEOUT = 124
MAX_CIB_PUSH_ATTEMPTS = 20


class PacemakerTools:
    """Pacemaker's tools on this member."""

    def __init__(self, module: AnsibleModule) -> None:
        self._module = module

    def run(self, *command: str, data: str | None = None, environment: dict[str, str] | None = None) -> tuple[int, str, str]:
        tool = self._module.get_bin_path(command[0])
        if tool is None:
            raise CibError([f"{command[0]} is not installed here"], "run this on a member of the cluster (Debian: pacemaker-cli-utils)")
        return self._module.run_command([tool, *command[1:]], data=data, environ_update={"LC_ALL": "C", **(environment or {})})

    def read_cib(self) -> ET.Element:
        """The whole CIB. It contains a version, by which `push_cib` notices changes by others."""
        code, out, err = self.run("cibadmin", "--query")
        if code != 0:
            errors = ["the cluster is not running on this host" if code == CRM_EXIT_NOT_CONNECTED else "the configuration cannot be read"]
            raise CibError(errors, f"see `systemctl status corosync pacemaker` here (cibadmin: {_last_message_line(err or out)})")
        cib = ET.fromstring(out)
        if cib.get("have-quorum") != "1":
            raise CibError(
                ["the cluster has no quorum here, so its configuration must not be changed"],
                "bring the missing members or the quorum device back; see `corosync-quorumtool` and `crm_mon -1`",
            )
        return cib

    @contextlib.contextmanager
    def temporary_xml_files(self, *trees: ET.Element) -> t.Iterator[list[str]]:
        """Write each tree to a file that only its owner can read, while the programs need it."""
        paths = []
        try:
            for tree in trees:
                descriptor, path = tempfile.mkstemp(prefix="cib-", suffix=".xml", dir=self._module.tmpdir)
                paths.append(path)
                with os.fdopen(descriptor, "wb") as file:
                    file.write(ET.tostring(tree))
            yield paths
        finally:
            for path in paths:
                os.unlink(path)

    def push_cib(self, cib: ET.Element, new: ET.Element) -> bool:
        """Replace `cib` with `new`; in check mode only in a copy. Returns False if the CIB has changed since it was read."""
        with self.temporary_xml_files(cib, new) as (old_path, new_path):
            code, patch, err = self.run("crm_diff", "--original", old_path, "--new", new_path)
            if code not in (0, 1):
                raise CibError([f"crm_diff could not compare: {mask_cib_secrets(_last_message_line(err), new)}"], "report this")
            # In check mode, the same program changes a copy, so that it refuses what it would refuse in a real run.
            target = {"CIB_file": old_path} if self._module.check_mode else None
            code, out, err = self.run("cibadmin", "--patch", "--xml-pipe", data=patch, environment=target)
            if code == CRM_EXIT_INVALID_CONFIG:
                _code, out, err = self.run("crm_verify", "--xml-file", new_path)
                raise CibError(_cib_schema_errors(mask_cib_secrets(out + err, cib, new)), "correct the template that it comes from")
        if code == CRM_EXIT_NO_QUORUM:
            raise CibError(["the cluster lost its quorum meanwhile"], "see `corosync-quorumtool`")
        if code not in (0, CRM_EXIT_OUTDATED_CIB):
            raise CibError([f"cibadmin refused: {mask_cib_secrets(_last_message_line(err or out), cib, new)}"], "see `crm_mon -1` here")
        return code == 0

    def wait_until_idle(self, seconds: int) -> None:
        """Wait until the cluster has nothing left to do."""
        code, out, err = self.run("crm_resource", "--wait", f"--timeout={seconds}s")
        if code != 0:
            pending = [line.strip() for line in (out + "\n" + err).splitlines() if line.strip().startswith("Action")]
            what = "the cluster has the new configuration, but has not finished applying it"
            why = f" after {seconds} s" if code == CRM_EXIT_TIMEOUT else f": {_last_message_line(err or out)}"
            raise CibError([what + why, *pending], "see `crm_mon -1rf`; run this again when the cause is removed")

    def forget_deleted_resources(self, names: t.Iterable[str]) -> bool:
        """Remove what the cluster remembers about deleted resources: their history, and the transient attributes that are named after
        them. Returns whether there was anything to remove.
        """
        cib = ET.fromstring(self.run("cibadmin", "--query")[1])
        existing = {element.get("id") for element in cib.iterfind("configuration/resources//primitive")}
        commands = [command for name in names if name not in existing for command in resource_cleanup_commands(cib.findall("status")[0], name)]
        if not self._module.check_mode:
            for command in commands:
                self.run(*command)
        return bool(commands)


def resource_cleanup_commands(status: ET.Element, name: str) -> t.Iterator[list[str]]:
    """The commands that remove what the cluster remembers about a resource."""
    if any(row.get("id") == name for row in status.iter("lrm_resource")):
        yield ["crm_resource", "--refresh", "--force", "--resource", name]
    for node in status:
        for pair in node.iterfind("transient_attributes/instance_attributes/nvpair"):
            if pair.get("name") == f"master-{name}":
                yield ["attrd_updater", "--delete", "--name", f"master-{name}", "--node", node.get("uname", "")]


def _last_message_line(text: str) -> str:
    lines = [line.strip() for line in text.splitlines() if line.strip() and not line.lstrip().startswith(("<", "0", "1"))]
    return lines[-1] if lines else "no message"


def _cib_schema_errors(text: str) -> list[str]:
    """The sentences about the schema, from a longer output. The first one is the closest to the cause."""
    sentences = [line.split("validity error :")[-1].strip() for line in text.splitlines() if line.strip()]
    errors = [line for line in sentences if re.search(r"expect|Invalid|Element|attribute|content|failed to validate", line)]
    return [f"Pacemaker's schema refuses it: {line}" for line in errors[:3]] or ["Pacemaker's schema refuses it"]


def configure_cluster(cluster: PacemakerTools, plan: t.Callable[[ET.Element], list[CibChange]]) -> list[CibChange]:
    """Read the configuration, plan the changes and make them. Start again if somebody else has changed the configuration meanwhile."""
    for _attempt in range(MAX_CIB_PUSH_ATTEMPTS):
        cib = cluster.read_cib()
        changes = plan(cib)
        if not changes or cluster.push_cib(cib, cib_with_changes(cib, changes)):
            return changes
    raise CibError([f"the configuration changed during each of {MAX_CIB_PUSH_ATTEMPTS} attempts"], "find out what keeps changing it, and run this again")


def plan_cib_changes(cib: ET.Element, params: t.Mapping[str, t.Any]) -> list[CibChange]:
    """The changes that these options need in a cluster with this CIB."""
    existing = cib.findall("configuration")[0]
    desired = parse_desired_cib(params["xml"])
    if params["state"] == "absent":
        return plan_cib_removals(existing, desired)
    desired = adapt_cib_to_cluster(desired, cib, params["nodes"], params["properties"])
    obsolete = obsolete_cib_elements(parse_desired_cib(params["owned"], "owned"), desired)
    if params["nodes"]:
        resources = {element.get("id") for element in desired.iterfind("resources/*")}
        constraint_ids = {element.get("id") for element in desired.iterfind("constraints/*")}
        stale = [element for element in find_placement_constraints(existing, resources) if element.get("id") not in constraint_ids]
        ET.SubElement(obsolete, "constraints").extend(stale)
    return plan_cib_updates(existing, desired, params["properties"]) + plan_cib_removals(existing, obsolete)


def require_valid_cib_options(params: t.Mapping[str, t.Any]) -> None:
    parse_desired_cib(params["xml"])
    owned = parse_desired_cib(params["owned"], "owned")
    if params["state"] == "absent" and (params["properties"] or len(owned)):
        raise CibError(["properties or owned are given with state=absent"], "give them with state=present; a property is never removed here")


def removed_resource_ids(params: t.Mapping[str, t.Any], changes: t.Sequence[CibChange]) -> list[str]:
    """The ids of the removed primitives, which the cluster may still remember."""
    removed = [change.element for change in changes if change.action == "remove" and change.section == "resources"]
    if params["state"] == "absent" and not changes:
        # An earlier run may have removed these resources. If it was interrupted or did not wait, the cluster still remembers them.
        removed = parse_desired_cib(params["xml"]).findall("resources/*")
    return [part.get("id", "") for element in removed for part in element.iter("primitive")]


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    params = module.params
    cluster = PacemakerTools(module)
    try:
        require_valid_cib_options(params)
        changes = configure_cluster(cluster, lambda cib: plan_cib_changes(cib, params))
        should_wait = changes and params["wait"] and not module.check_mode
        if should_wait:
            cluster.wait_until_idle(params["wait"])
        removed = removed_resource_ids(params, changes) if should_wait or not changes else []
        is_cleaned_up = bool(removed) and cluster.forget_deleted_resources(removed)
    except CibError as refusal:
        module.fail_json(msg=f"{refusal}. Next: {refusal.next_step}.", faults=refusal.errors, next=refusal.next_step)
    result: dict[str, t.Any] = {
        "changed": bool(changes) or is_cleaned_up,
        "changes": [{"action": change.action, "section": change.section, "id": change.id} for change in changes],
    }
    if module._diff:
        result["diff"] = format_cib_diff(changes)
    module.exit_json(**result)


if __name__ == "__main__":
    main()
