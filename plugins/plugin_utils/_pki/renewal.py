# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Describes the timer with which a host installs renewed certificates of your own CA. It runs roles/pki/files/renewal.py."""

import dataclasses
import json
import pathlib
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.service import Service

COLLECTION = pathlib.Path(__file__).resolve().parents[3]
LIBRARY = "/usr/local/lib/holdfast"
# The program imports the checks of the module _certificate, so they keep their place in the collection.
CHECKS = [f"plugins/module_utils/_pki/{name}.py" for name in ("certificates", "validate", "openssl")]
SERVICE_UNIT = """\
# Ansible managed
[Unit]
Description=Check and install the renewed certificate of {name}

[Service]
Type=oneshot
ExecStart={python} -B -E -s {library}/renewal.py {library}/{name}.json
TimeoutStartSec=50
# This runs every minute. Log what the program prints, but not each start and end.
SyslogLevel=notice
LogLevelMax=notice
# This process has a private key in its memory.
LimitCORE=0
MemorySwapMax=0
UMask=0077
"""
TIMER_UNIT = """\
# Ansible managed
[Unit]
Description=Look for a renewed certificate of {name}

# A timer sees every kind of change: a file that is written again, a link that is replaced, and a renewal that is overdue.
[Timer]
OnCalendar=minutely
AccuracySec=1s

[Install]
WantedBy=timers.target
"""


@dataclasses.dataclass(frozen=True)
class Renewal:
    """`reload` is a command. PostgreSQL reads the file `flag` as settings. The event listener has no `name`, because it needs a restart."""

    service: Service
    name: str
    reload: t.Sequence[str] = ()
    flag: str = ""

    @classmethod
    def of(cls, service: Service, given: t.Mapping[str, t.Any]) -> t.Self:
        """`given` is the variable _sso_renewal, which the role of the service may set."""
        reload = ["systemctl", "try-reload-or-restart", "ssod.service"] if service.is_ssod else []
        return cls(service, given.get("service", service.kind), list(given.get("reload", reload)), given.get("flag", ""))

    @property
    def unit(self) -> str:
        return f"holdfast-certificate-{self.name}"

    @property
    def timer_file(self) -> str:
        return f"/etc/systemd/system/{self.unit}.timer"

    def describe_removal(self) -> dict[str, t.Any]:
        """The option `timer` of the module _certificate. The timer is last, because it tells the next run that something is left."""
        files = [self.service.path("not-renewed"), self.flag, f"{LIBRARY}/{self.name}.json", f"/etc/systemd/system/{self.unit}.service", self.timer_file]
        return {"unit": self.unit, "absent": list(filter(None, files))}

    def describe(self, python: str, sources: t.Mapping[str, str], requirements: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
        """The option `timer` of the module _certificate, with the content of each file."""
        settings = {
            "certificate": sources["certificate"],
            "key": sources["key"],
            "directory": self.service.directory,
            "owner": self.service.owner,
            "group": self.service.group,
            "key_mode": self.service.key_mode,
            "requirements": requirements,
            "is_ssod": self.service.is_ssod,
            "server_keys": "/etc/ssod/tls/server-keys",
            "reload": self.reload,
            "postgresql_flag": self.flag,
        }
        files = {
            **{f"{LIBRARY}/ansible_collections/holdfast/sso/{each}": (COLLECTION / each).read_text(encoding="utf-8") for each in CHECKS},
            f"{LIBRARY}/renewal.py": (COLLECTION / "roles/pki/files/renewal.py").read_text(encoding="utf-8"),
            f"{LIBRARY}/{self.name}.json": json.dumps(settings, indent=4, sort_keys=True) + "\n",
            f"/etc/systemd/system/{self.unit}.service": SERVICE_UNIT.format(name=self.name, python=python, library=LIBRARY),
            self.timer_file: TIMER_UNIT.format(name=self.name),
        }
        return {"unit": self.unit, "files": files}
