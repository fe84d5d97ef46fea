# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks one part of a member's cluster, and changes nothing. To wait until a check passes, give the task `retries`.

Options:
  part  `units` returns the fields of `StartPlan` in `plugins/plugin_utils/_cluster/units.py`.
        `members` fails unless the host sees all members online, with a quorum. It returns whether a former member `has_stray_certificate`.
        `client` returns whether the client of the quorum device `needs_restart`.
        `vote` fails without the vote of the quorum device.
        `fencing` fails unless the host can fence all other members.
"""

from __future__ import annotations

import dataclasses
import shlex

from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.cluster_action import ClusterAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.refusals import fencing_errors, membership_errors, vote_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.units import READ_UNITS, has_old_settings, plan_start
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal

READ_STATUS = "/usr/sbin/crm_mon --one-shot --output-as=xml"


class ActionModule(ClusterAction):
    SPEC = {"part": {"type": "str", "choices": ["units", "members", "client", "vote", "fencing"], "required": True}}

    def execute(self, options: Result) -> Result:
        checks = {"units": self._units, "members": self._members, "client": self._client, "vote": self._vote, "fencing": self._fencing}
        result = checks[options["part"]]()
        return refusal(errors) if (errors := result.pop("errors", ())) else result

    def _units(self) -> Result:
        script = READ_UNITS.format(
            fingerprint=self.variable("_sso_corosync_fingerprint"),
            stamp=self.variable("_sso_corosync_stamp"),
            database=self.variable("_sso_qdevice_database"),
            stray=self.variable("_sso_stray_certificate"),
        )
        return dataclasses.asdict(plan_start(self.read_output(script).splitlines(), has_device=bool(self.quorum_devices), check_mode=self._task.check_mode))

    def _members(self) -> Result:
        return {
            "errors": membership_errors(name=self.host, members=self.members, status=self.read_output(READ_STATUS)),
            "has_stray_certificate": any(self.hostvars[name].get("__sso_units", {}).get("has_stray_note") for name in self.members),
        }

    def _client(self) -> Result:
        status, address = self.read_output("/usr/sbin/corosync-qdevice-tool -sv"), self.variable("_sso_member_plan")["device_address"]
        is_outdated = has_old_settings(status, address=address, timeout=self.number("_sso_qdevice_timeout"))
        return {"needs_restart": is_outdated or self.variable("__sso_units")["has_new_certificate"]}

    def _vote(self) -> Result:
        status, address = self.read_output("/usr/sbin/corosync-qdevice-tool -s"), self.variable("_sso_member_plan")["device_address"]
        return {"errors": vote_errors(name=self.host, device=self.quorum_devices[0], address=address, status=status)}

    def _fencing(self) -> Result:
        commands = [READ_STATUS, *(f"/usr/sbin/stonith_admin --list {shlex.quote(name)}" for name in self.members if name != self.host)]
        return {"errors": fencing_errors(name=self.host, members=self.members, output=self.read_output("\n".join(commands)))}
