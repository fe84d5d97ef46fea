# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides which units of a member must start, stop or reload.

It looks at what is running, not at what this run has changed. So the next run also completes an interrupted one.
"""

import dataclasses
import re
import typing as t

READ_UNITS = """
for unit in corosync corosync-qdevice pacemaker; do
  [ "$(systemctl is-enabled $unit.service) $(systemctl is-active $unit.service)" = 'enabled active' ] || echo stopped $unit
done
[ "$({fingerprint})" = "$(cat {stamp})" ] || echo outdated
[ ! {database}/cert9.db -nt /run/corosync-qdevice/corosync-qdevice.pid ] || echo renewed
systemctl is-active --quiet sso-cluster-guard.service || echo unguarded
[ ! -e {stray} ] || echo stray
"""


@dataclasses.dataclass(frozen=True, kw_only=True)
class StartPlan:
    """The client is that of the quorum device."""

    starts_corosync: bool
    starts_guard: bool
    stops_client: bool
    reloads_corosync: bool
    starts_client: bool
    starts_pacemaker: bool
    has_work: bool
    # Afterwards the member runs with the present settings. In check mode, it does so only if it did before.
    runs_afterwards: bool
    # The running client has started before it got its certificate.
    has_new_certificate: bool
    # A host that is no member any more has a valid certificate for the quorum device.
    has_stray_note: bool


def plan_start(lines: t.Container[str], *, has_device: bool, check_mode: bool) -> StartPlan:
    """`lines` are the output of READ_UNITS."""
    corosync_runs, client_runs = "stopped corosync" not in lines, "stopped corosync-qdevice" not in lines
    changes = {
        "starts_corosync": not corosync_runs,
        "stops_client": client_runs and not has_device,
        "reloads_corosync": corosync_runs and "outdated" in lines,
        "starts_client": has_device and not client_runs,
        "starts_pacemaker": "stopped pacemaker" in lines,
    }
    starts_guard = "unguarded" in lines and not check_mode  # check mode may not have installed its unit
    return StartPlan(
        **changes,
        starts_guard=starts_guard,
        has_work=starts_guard or any(changes.values()),
        runs_afterwards=not (check_mode and any(changes.values())),
        has_new_certificate=client_runs and "renewed" in lines,
        has_stray_note="stray" in lines,
    )


def has_old_settings(status: str, *, address: str, timeout: int) -> bool:
    """Whether the client uses another quorum device or another timeout, or does not run. `status` is the output of `corosync-qdevice-tool -sv`."""
    return not (re.search(rf"QNetd host:\s+{re.escape(address)}:", status) and re.search(rf"\nHB interval:\s+{int(timeout * 0.8)}ms\nVQ", status))
