# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""What the survey has found on one host, and what follows from that and from the inventory. The roles read it as `_sso_host`."""

import dataclasses
import os
import re
import typing as t

Fields = t.Mapping[str, t.Any]

# site.yml runs the role client on a server that has this unit, even if the server has no deliveries any more.
DELIVERY_UNIT = "/etc/systemd/system/holdfast-deliver.service"
# These releases delivered a value that may be misread.
_LENIENT_BUILD = re.compile(r"0\.[0-5]\.")


def is_lenient(*, builds: t.Iterable[str]) -> bool:
    """Whether one of these directories in /opt/ssod has a release that delivers values which this one refuses."""
    return any(_LENIENT_BUILD.match(os.path.basename(each)) for each in builds)


@dataclasses.dataclass(frozen=True, kw_only=True)
class Host:
    name: str
    # The member `host` of the result of the module host_state.
    found: Fields
    # Reasons to refuse a run. A role without ssod ignores the `server_errors`.
    errors: t.Sequence[str] = ()
    server_errors: t.Sequence[str] = ()
    warnings: t.Sequence[str] = ()

    # It has a part of an environment already.
    is_set_up: bool = False
    # It is a server that has no ssod.toml yet, or one that was removed.
    is_new: bool = False
    is_removed: bool = False
    # Its ssod works, and no module has changed the host since the survey. Only then may a module rely on `found`.
    is_settled: bool = False
    is_attached: bool = False
    is_master: bool = False
    is_enrolled: bool = False
    has_current_schema: bool = False
    # It has the service for deliveries, or an entry in sso_deliveries.
    has_deliveries: bool = False
    # How well it can sign an enrolment: see _model/signers.py.
    signer_rank: int = 0

    topology: str = ""
    operator: str = ""
    database_url: str = ""
    wanted_addresses: Fields = dataclasses.field(default_factory=dict)
    # The inventory lets it become the master. If not, it may still have a `reason_to_stay_standby`.
    is_listed: bool = False
    reason_to_stay_standby: str = ""
    may_become_master: bool = False
    has_takeovers: bool = False
    cache_seconds: int = 0
    offline_seconds: int = 0
    fingerprints: Fields = dataclasses.field(default_factory=dict)

    sealing_name: str = ""
    sealing_files: t.Sequence[str] = ()
    # The files of another kind of sealing. The unit loads them until the copy is sealed with the new key.
    old_sealing_files: t.Sequence[str] = ()

    # The places to which it writes snapshots, and the files for snapshots that it has and does not need.
    snapshot_directories: t.Sequence[str] = ()
    rclone_config: str = ""
    lacks_rclone: bool = False
    snapshot_leftovers: t.Sequence[str] = ()
    has_snapshot_places: bool = False

    opens_firewalld: bool = False
    has_firewalld_zone: bool = False
    manages_selinux: bool = False
    missing_packages: t.Sequence[str] = ()
    needs_platform_tasks: bool = False
    # A value for the keyword `timeout`, for a task that may hang on this host.
    task_seconds: int = 0

    @property
    def parts(self) -> t.Sequence[str]:
        """The parts of an environment that it has. Survey in _checks/new_environment.py lists them."""
        return list(self.found.get("parts", ()))
