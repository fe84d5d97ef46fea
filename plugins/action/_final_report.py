# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Shows the report with which site.yml and status.yml end.

It joins what earlier plays have recorded.

Options:
  is_site    Whether the run is one of `site.yml`.
  is_strict  Whether it fails if something needs attention.
"""

from __future__ import annotations

from ansible.module_utils.parsing.convert_bool import boolean
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.folder_action import FolderAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import DecidingAction, Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.play import repeat_warnings, show_report
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.servers import describe_old_lists
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.locations import full_path
from ansible_collections.holdfast.sso.plugins.plugin_utils._reports.final import describe_left_out, make_report
from ansible_collections.holdfast.sso.plugins.plugin_utils._reports.summary import SiteRun, summarize_site


class ActionModule(DecidingAction, FolderAction):
    SPEC = {"is_site": {"type": "bool", "default": False}, "is_strict": {"type": "bool", "default": False}}

    def act(self, options: Result) -> Result:
        report = make_report(
            groups=self.variables["groups"],
            hosts=self.variables["ansible_play_hosts_all"],
            remaining=self.variables["ansible_play_hosts"],
            hostvars=self.variables["hostvars"],
            site_parts=self._describe_site() if options["is_site"] else [],
            is_strict=options["is_strict"],
        )
        if warnings := repeat_warnings(report["text"]):
            report["text"] += "\n\n" + "\n".join(warnings)
        return show_report(self, **report)

    def _list_hosts(self, *groups: str) -> list[str]:
        return list(dict.fromkeys(name for group in groups for name in self.variables["groups"].get(group, ())))

    def _describe_site(self) -> list[str]:
        in_run, remaining = set(self.variables["ansible_play_hosts_all"]), set(self.variables["ansible_play_hosts"])
        hosts = [name for name in self._list_hosts("sso_servers", "sso_quorum_device", "sso_database", "sso_monitoring") if name in in_run]
        if not hosts:  # --limit has left only clients
            return [""]
        left_out = describe_left_out(self.read_infos(hosts), sorted(set(hosts) - remaining))
        return [self._summarize(), self._describe_old_clients([name for name in hosts if name in remaining], in_run), left_out]

    def _summarize(self) -> str:
        hostvars, places = self.variables["hostvars"], self.places
        run = SiteRun(
            reports={name: hostvars[name].get("__sso_host_summary") or {} for name in self._list_hosts("sso_servers", "sso_database", "sso_monitoring")},
            environment=str(self.variable("sso_environment")),
            key_file=places.key_file,
            backup_dir=places.backup_dir,
            rclone_config=full_path(self.variable("sso_snapshot_rclone_config") or f"{places.control_dir}/rclone.conf"),
            program_dir=places.program_dir,
            listener_dir=full_path(self.variable("sso_event_directory")),
            own_prometheus=[name for name in self._list_hosts("sso_monitoring") if not _installs_prometheus(hostvars[name])],
            external_database=self.variable("sso_database_engine") == "external",
            check_mode=self._task.check_mode,
        )
        return summarize_site(run)

    def _describe_old_clients(self, hosts: list[str], in_run: set[str]) -> str:
        """The clients that --limit has kept from a new server. A restore names them itself."""
        clients = [name for name in self._list_hosts("sso_clients") if name not in in_run]
        if not clients or self.is_true("_sso_leaves_clients_out") or not any(host.is_new for host in self.read_hosts(hosts)):
            return ""
        return describe_old_lists(clients=clients, check_mode=self._task.check_mode)


def _installs_prometheus(variables: Result) -> bool:
    return "sso_monitoring_install" not in variables or bool(boolean(variables["sso_monitoring_install"], strict=False))
