# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Writes the summary at the end of site.yml. It says only what a host has reported, or what is on the control node."""

import dataclasses
import datetime
import os
import pathlib
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.expiry import find_first_expiry

Fields = t.Mapping[str, t.Any]
MAX_NAMES = 4


@dataclasses.dataclass(frozen=True)
class SiteRun:
    """What a run of site.yml reports. `reports` has each host's result of host_summary, which is empty if the host was not asked."""

    reports: t.Mapping[str, Fields]
    environment: str
    key_file: str
    backup_dir: str
    rclone_config: str
    program_dir: str
    listener_dir: str
    own_prometheus: t.Sequence[str] = ()
    external_database: bool = False
    check_mode: bool = False
    now: datetime.datetime = dataclasses.field(default_factory=lambda: datetime.datetime.now(datetime.UTC))

    @property
    def answers(self) -> dict[str, Fields]:
        return {host: report for host, report in self.reports.items() if "certificates" in report}

    @property
    def servers(self) -> dict[str, Fields]:
        """The servers that have answered, the master first."""
        servers = {host: report["server"] for host, report in self.answers.items() if report["server"] and not report["server"]["problem"]}
        return dict(sorted(servers.items(), key=lambda item: (not item[1]["is_master"], not item[1]["snapshots"])))


def summarize_site(run: SiteRun) -> str:
    heading = f"SUMMARY of environment {run.environment}" + (", as it is now: check mode has changed nothing" if run.check_mode else "")
    if not any(report["certificates"] or report["server"] for report in run.answers.values()):
        return f"{heading}\nNo host of this run has an SSO server, a database or Prometheus yet."
    silent = sorted(set(run.reports) - set(run.answers))
    lines = [heading, *([f"Not asked, so not covered here: {_join_some(silent)}"] if silent else [])]
    return "\n".join([*lines, *_files_to_keep(run), *_snapshots(run), _notified(run), *_expiry(run)])


def _join_some(names: t.Sequence[str]) -> str:
    return ", ".join(names[:MAX_NAMES]) + (f" and {len(names) - MAX_NAMES} more" if len(names) > MAX_NAMES else "")


def _files_to_keep(run: SiteRun) -> list[str]:
    backup = next((server["backup"] for server in run.servers.values() if server["backup"]), None)
    rows = [f"the admin key, apart from the snapshots: {run.key_file}"] if os.path.isfile(run.key_file) else []
    if backup and backup["protection"] != "passphrase":
        shares = sorted(str(each.parent) for each in pathlib.Path(run.backup_dir).glob("shares-*/*.age"))
        rows += [f"the shares, each to its holder, and then delete them here: {directory}" for directory in dict.fromkeys(shares)]
        rows.append("(only the recipients' keys or shares open the backup and the snapshots: keep those safe too)")
    if any(place["kind"] == "rclone" for place in _places(run)):
        rows.append(f"the credentials of the places for snapshots: {_describe_file(run.rclone_config)}")
        if (files := pathlib.Path(run.rclone_config).with_name("rclone.d")).is_dir():
            rows.append(f"the other files of these places: {files}")
    return ["Keep in a safe place, with your inventory:", *(f"  {row}" for row in rows)] if rows else []


def _describe_file(path: str) -> str:
    return path if pathlib.Path(path).is_file() else f"{path} IS MISSING"


def _places(run: SiteRun) -> list[Fields]:
    snapshots = next((server["snapshots"] for server in run.servers.values()), None)
    return snapshots["places"] if snapshots else []


def _snapshots(run: SiteRun) -> list[str]:
    if not run.servers:
        return ["Snapshots: not known, because no SSO server has answered in this run"]
    host, server = next(iter(run.servers.items()))
    source = "" if server["is_master"] else f" (says {host}; no active master was asked)"
    if not server["snapshots"]:
        return [f"Snapshots: OFF{source}. Only backup_environment.yml saves the values"]
    places = _places(run)
    if not places:
        return [f"Snapshots: none is known yet{source}"]
    return [f"Snapshots go to{source}:", *(f"  {place['name']}: {_describe_place(place)}" for place in places), _outside(places)]


def _describe_place(place: Fields) -> str:
    newest = f"the newest is from {place['taken_at'][:19].replace('T', ' ')} UTC" if place["snapshot"] else "it has no snapshot yet"
    if place["error"]:
        return f"FAILS ({' '.join(place['error'].split())}); {newest}"
    if place["overdue"]:
        return f"OVERDUE; {newest}"
    if place["removal_error"]:
        return f"saves, but CANNOT REMOVE old snapshots ({place['removal_error']}); {newest}"
    return f"works; {newest}" if place["snapshot"] else f"{newest} (see ssoctl snapshot status)"


def _outside(places: t.Sequence[Fields]) -> str:
    """Neither a remote nor a directory shows on whose disk its files are."""
    others = [place for place in places if place["kind"] != "server"]
    if not others:
        return "Outside these hosts: NO COPY. If they are lost together, the values are lost: set sso_snapshot_places"
    filled = [place for place in others if place["snapshot"]]
    if not filled:
        return "Outside these hosts: NO COPY, because no other place has a snapshot yet"
    remotes = [place for place in filled if place["kind"] == "rclone"]
    names = ", ".join(place["name"] + (" (not up to date)" if place["error"] or place["overdue"] else "") for place in remotes or filled)
    if remotes:
        return f"Outside these hosts: {names}, if the remote is another machine"
    return f"Outside these hosts: not known. Only if {names} is storage of another machine, or you copy it to one"


def _notified(run: SiteRun) -> str:
    receivers = list(dict.fromkeys(receiver for report in run.answers.values() for receiver in report["notifies"]))
    if run.own_prometheus:
        receivers.append(f"whomever your own Prometheus on {_join_some(run.own_prometheus)} notifies, if it loads the rules")
    if receivers:
        return f"Notified of problems: {'; '.join(receivers)}"
    who = "NOBODY" if len(run.answers) == len(run.reports) else "NOBODY by the hosts that were asked"
    return f"Notified of problems: {who}. Set sso_event_webhook, sso_event_program or sso_alertmanager_receiver"


def _expiry(run: SiteRun) -> list[str]:
    hosts = {f"{service} on {host}": pem for host, report in run.answers.items() for service, pem in report["certificates"].items()}
    files = {f"the program {path.parent.name}": path for path in sorted(pathlib.Path(run.program_dir).glob("*/client.pem"))}
    files["the event listener"] = pathlib.Path(run.listener_dir, "tls", "server.pem")
    lines = []
    for heading, chains in (
        ("First certificate to expire", hosts),
        ("First of those that site.yml does not renew", {name: pem for name, path in files.items() if (pem := _read_if_possible(path))}),
    ):
        if expiry := find_first_expiry(chains):
            when = f"in {(expiry.time - run.now).days} days" if expiry.time > run.now else "EXPIRED"
            lines.append(f"{heading}: {expiry.time:%Y-%m-%d} ({when}), {_join_some(expiry.names)}")
    return lines + (["The certificate of the external database is not checked"] if run.external_database else [])


def _read_if_possible(path: pathlib.Path) -> str:
    """The listener's files may belong to another user."""
    try:
        pem = path.read_text(encoding="utf-8", errors="replace")
    except OSError:
        return ""
    return pem if "-----END CERTIFICATE-----" in pem else ""
