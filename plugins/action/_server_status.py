# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Asks the task's host for the state of all servers, and says whether another server must be asked too.

It returns the result of server_info, and `is_enough` if no other server need be asked. It never fails.

Options:
  asked_before         How many servers the loop has asked.
  has_early_answers    Whether the previous play has asked the hosts, so that their answers still count.
  must_reach_database  Whether only the answer of a server with the newest database is enough.
"""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import HostAction, Result

# If this many servers lack the database, it is not only one server that lacks it.
MAX_WITHOUT_DATABASE = 3


class ActionModule(HostAction):
    SPEC = {
        "asked_before": {"type": "int", "default": 0},
        "has_early_answers": {"type": "bool", "default": False},
        "must_reach_database": {"type": "bool", "default": False},
    }

    def execute(self, options: Result) -> Result:
        count, asked = len(self.variables["ansible_play_hosts_all"]), options["asked_before"] + 1
        # The first server is asked again at the end, with more patience. The only one gets that at once.
        early = self._find_early_answer() if options["has_early_answers"] and asked <= count else {}
        answer = early if "server" in early or (early and count > 1) else self.ask("server_info", everywhere=True)
        if "server" not in answer:
            return {"is_enough": False, "msg": answer.get("msg", "")}
        has_newest_database = (answer["environment"] or {"epoch": -1})["epoch"] >= answer["server"]["epoch"]
        return answer | {"is_enough": has_newest_database or (asked >= min(MAX_WITHOUT_DATABASE, count) and not options["must_reach_database"])}

    def _find_early_answer(self) -> Result:
        """status.yml has asked all hosts at once. Nobody waits twice for a lost one."""
        variables = self.variables["hostvars"][self.host]
        if (deliveries := variables.get("__sso_client_deliveries", {})).get("reachable") is False:
            return dict(deliveries)
        early = variables.get("__sso_early_status", {})
        return dict(early) if "server" in early else {}
