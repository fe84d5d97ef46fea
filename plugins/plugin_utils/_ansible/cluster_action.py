# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""The base of the actions of the roles cluster, cluster_master and database_cluster."""

import time
import typing as t

from ansible.errors import AnsibleConnectionFailure
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import HostAction, Result
from jinja2.filters import do_int

SURVEY_SECONDS = 120


class ClusterAction(HostAction):
    @property
    def hostvars(self) -> t.Mapping[str, Result]:
        return self.variables["hostvars"]

    @property
    def members(self) -> list[str]:
        return self.list_group("sso_cluster")

    @property
    def quorum_devices(self) -> list[str]:
        return self.list_group("sso_quorum_device")

    def list_group(self, name: str) -> list[str]:
        """The hosts of a group, in the order of Jinja's filter `sort`."""
        return sorted(self.variables["groups"].get(name, ()), key=str.lower)

    def number(self, name: str, default: int = 0) -> int:
        """A variable that may not be validated yet. Like Jinja's filter `int`, this returns 0 if it is no number."""
        return do_int(self.variable(name, default))

    def text(self, name: str) -> str:
        return str(self.variable(name) or "")

    def read_output(self, script: str) -> str:
        """What a script prints on the host, also if it fails."""
        return self.run_script(f"{{\n{script}\n}} </dev/null || true")

    def read_member(self, may_be_down: bool = False, **questions: t.Any) -> Result:
        """Run the module _cluster_info. In the result, `clock` is the host's offset from the control node, in seconds."""
        try:
            with self.limit_time(self.variables, SURVEY_SECONDS):
                result = self._keep(self.run_first_module(self.variables, "holdfast.sso._cluster_info", questions))
        except AnsibleConnectionFailure as error:
            if not may_be_down:
                raise
            return {"reachable": False, "msg": str(error)}
        if "member" in result:  # a login and the start of a module can take seconds, but the way back does not
            result["member"]["clock"] = round(result["member"]["clock"] - time.time())
        return result
