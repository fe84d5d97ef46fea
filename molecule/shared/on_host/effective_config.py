"""For a host with all parts of an environment, prints as JSON the settings of its programs, and the owners and modes of its files. The
settings come from the running programs, not from files. Runs on the host, as root.
"""

from __future__ import annotations

import http.client
import json
import os
import socket
import subprocess
import urllib.request
from typing import Any

UNITS = ("ssod", "postgresql@*", "prometheus", "prometheus-alertmanager")
TREES = ("/etc", "/opt/ssod", "/usr/local", "/var/lib/ssod")
POSTGRESQL = {
    "settings": "SELECT name, setting, source FROM pg_settings ORDER BY 1",
    "rules": "SELECT type, database, user_name, address, auth_method, options FROM pg_hba_file_rules ORDER BY line_number",
    "names": "SELECT map_name, sys_name, pg_username FROM pg_ident_file_mappings ORDER BY line_number",
    "roles": "SELECT rolname, rolsuper, rolcanlogin, rolconfig FROM pg_roles WHERE rolname !~ '^pg_' ORDER BY 1",
    "databases": "SELECT datname, pg_get_userbyid(datdba), datacl, datcollate, pg_encoding_to_char(encoding) FROM pg_database ORDER BY 1",
}


def output(*command: str) -> list[str]:
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout.splitlines()


def units() -> dict[str, Any]:
    """For each unit: whether it runs, whether it starts at boot, and how its process was started."""
    found = {}
    for name in output("systemctl", "list-units", "--all", "--plain", "--no-legend", *(f"{unit}.service" for unit in UNITS)):
        unit = name.split()[0]
        values = output("systemctl", "show", "--value", "-p", "ActiveState", "-p", "NeedDaemonReload", "-p", "UnitFileState", unit)
        pid = int(output("systemctl", "show", "--value", "-p", "MainPID", unit)[0])
        with open(f"/proc/{pid}/cmdline", encoding="utf-8") as command:
            found[unit] = [*(value for value in values if value), command.read().split("\0") if pid else []]
    return found


def postgresql() -> dict[str, Any]:
    psql = ("runuser", "-u", "postgres", "--", "psql", "-XAtq", "--dbname", "postgres", "--command")
    return {what: output(*psql, question) for what, question in POSTGRESQL.items()}


def fetch_json(url: str) -> Any:
    with urllib.request.urlopen(url, timeout=10) as answer:
        return json.load(answer)


def monitoring() -> dict[str, Any]:
    rules = fetch_json("http://127.0.0.1:9090/api/v1/rules")["data"]["groups"]
    targets = fetch_json("http://127.0.0.1:9090/api/v1/targets")["data"]["activeTargets"]
    return {
        "prometheus": fetch_json("http://127.0.0.1:9090/api/v1/status/config")["data"]["yaml"],
        "rules": [[rule["name"], rule["query"], rule["duration"]] for group in rules for rule in group["rules"]],
        "targets": [[target["labels"], target["health"]] for target in targets],
        "alertmanager": fetch_json("http://127.0.0.1:9093/api/v2/status")["config"]["original"],
    }


class UnixConnection(http.client.HTTPConnection):
    """A connection to ssod's unix socket."""

    def connect(self) -> None:
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.connect("/run/ssod/ssod.sock")


def ssod() -> dict[str, Any]:
    connection = UnixConnection("localhost")
    connection.request("GET", "/v1/status")
    server = json.load(connection.getresponse())["server"]
    comparable_fields = ("name", "version", "state", "mastership", "may_become_master", "can_encrypt", "can_decrypt", "unfit", "master", "epoch")
    return {what: server[what] for what in comparable_fields}


def files() -> list[str]:
    """Every file in these folders with its owner and mode, but without its content, because some are keys. Snapshots are left out, because their
    names have the time.
    """
    found = output("find", *(tree for tree in TREES if os.path.exists(tree)), "-printf", "%p %y %m %u %g\n")
    return sorted(line for line in found if "__pycache__" not in line and not line.startswith("/var/lib/ssod/snapshots/"))


if __name__ == "__main__":
    everything = {"units": units(), "postgresql": postgresql(), "monitoring": monitoring(), "ssod": ssod(), "files": files()}
    print(json.dumps(everything))
