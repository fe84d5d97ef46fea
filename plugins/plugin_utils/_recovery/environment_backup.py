# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides where backup_environment.yml dumps the SSO database, whether it keeps the dump, and what the manifest says. It does no I/O."""

import contextlib
import dataclasses
import datetime
import os
import typing as t

Fields = t.Mapping[str, t.Any]
SECRET_FILE = "secret.age"  # noqa: S105  the name of a file
_NAME_FORMAT = "%Y%m%dT%H%M%SZ"


def next_dump_name(now: datetime.datetime, earlier: t.Iterable[str]) -> str:
    """The name of a dump's directory: the time. It sorts after the `earlier` names, even if the clock is or was wrong."""
    for name in earlier:
        with contextlib.suppress(ValueError, OverflowError):
            now = max(now, datetime.datetime.strptime(name, _NAME_FORMAT).replace(tzinfo=datetime.UTC) + datetime.timedelta(seconds=1))
    return now.strftime(_NAME_FORMAT)


def choose_dump_host(engine: str, hosts: t.Mapping[str, Fields]) -> str | None:
    """The first host that has the SSO database. Each host has the result of the query whether it is the primary."""
    return next((name for name, asked in hosts.items() if engine == "sqlite" or asked.get("stdout", "").strip() == "t"), None)


def dump_errors(engine: str, hosts: t.Mapping[str, Fields]) -> list[str]:
    """Every reason why no dump can be made."""
    if engine == "external":
        return [
            "sso_database_engine is external: rely on snapshots (drill.yml tests them), or ask the people who run the SSO database to dump it"
            " (pg_dump --format=custom). Then make a backup of the master secret (backup_secret.yml), and keep both together"
        ]
    if choose_dump_host(engine, hosts) is not None:
        return []
    causes = [f"{name}: {' '.join(asked['stderr'].split())}" for name, asked in hosts.items() if asked.get("stderr")]
    return [f"no host of {', '.join(hosts)} runs the SSO database as its primary: bring it back first", *causes]


@dataclasses.dataclass(frozen=True)
class Pair:
    """A dump, a backup of the master secret, and the result of the test whether the backup opens the dump. The fields are options of the action."""

    directory: str
    engine: str
    environment: str
    dump: Fields
    secret: Fields
    proof: Fields

    @property
    def dump_path(self) -> str:
        return os.path.join(self.directory, self.dump["file"])

    def errors(self, copy_sha256: str) -> list[str]:
        """Every reason not to keep the pair. A damaged copy also fails the test, so that is no further reason."""
        if copy_sha256 != self.dump["sha256"]:
            return [f"{self.dump_path} differs from the dump on {self.dump['host']}: run this again. If it happens again, check the disks"]
        if "proof" not in self.proof:
            return [
                f"the backup {os.path.basename(self.secret['path'])} does not open the dump that was made before it, so nothing was kept of"
                f" {self.dump['made_at']}: {self.proof.get('refused', '')}. Run this again. If it happens again, see `ssoctl secret show` on the master"
            ]
        return []

    def manifest(self, dump_bytes: int) -> dict[str, t.Any]:
        proof = self.proof["proof"]
        return {
            "format": "holdfast environment backup 1",
            "made_at": self.dump["made_at"],
            "environment": self.environment,
            "environment_id": proof["environment_id"],
            "current_key_id": proof["current_key_id"],
            "key_ids": proof["key_ids"],
            "rights_checked": True,  # without it, the recovery of release 0.5.0 could adopt rows unasked
            "database": {
                "file": self.dump["file"],
                "engine": self.engine,
                "sha256": self.dump["sha256"],
                "bytes": dump_bytes,
                "schema_revision": proof["schema_revision"],
            },
            "secret": {
                "file": SECRET_FILE,
                "sha256": self.secret["sha256"],
                "key_ids": proof["backup_key_ids"],
                "protection": self.secret["protection"],
            },
        }
