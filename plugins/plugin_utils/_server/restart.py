# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides which servers are restarted, and in which order.

The unit of ssod records fingerprints of the files that ssod has read. A run compares them with the files on the disk. So the decision
depends on what is running, not on what this run has changed, and the run after an interrupted one still restarts ssod.
"""

import typing as t

# The unit writes these files as root directly into /run, so that ssod can neither change them nor replace them with a link.
STAMP_OF_START = "/run/ssod.started"
STAMP_OF_RELOAD = "/run/ssod.reloaded"


def fingerprints(*, config: str, read_at_start: t.Sequence[str], read_at_reload: t.Sequence[str]) -> dict[str, dict[str, str]]:
    """For a `start` and for a `reload`: the `command` that prints the checksums of the files that ssod reads, and the `stamp` that keeps them.

    Missing files are left out.
    """
    at_start = f"sha256sum {config} {' '.join(read_at_start)}"
    at_reload = f"sha256sum {' '.join(read_at_reload)}"
    return {
        "start": {"command": f"{{ {at_start}; }} 2>/dev/null", "stamp": STAMP_OF_START},
        "reload": {"command": f"{{ {at_reload}; }} 2>/dev/null", "stamp": STAMP_OF_RELOAD},
    }


def restart_order(hosts: t.Sequence[str], hostvars: t.Mapping[str, t.Mapping[str, t.Any]], written: t.Sequence[str] = ()) -> list[str]:
    """The servers that need a restart, in the order in which they get it."""
    return sorted((name for name in hosts if _server_needs_restart(hostvars[name], written)), key=lambda name: (_server_restart_rank(hostvars[name]), name))


def _server_needs_restart(variables: t.Mapping[str, t.Any], written: t.Sequence[str]) -> bool:
    """Whether the server runs another version or configuration than the one on its disk. In check mode, the registered results in `written`
    say whether a real run would change a file that needs a restart.
    """
    if "__sso_state" not in variables or variables.get("_sso_is_predicting"):
        return False
    host = variables["__sso_state"]["host"]  # from the module host_state
    reasons = (
        host["current"] != variables["_sso_installation"]["wheels"]["directory"],
        host["unit"]["needs_daemon_reload"],
        "start" in host["unit"]["stale"],
        *((variables.get(name) or {}).get("changed") for name in written),
    )
    return bool(host["unit"]["is_active"]) and any(reasons)


def _server_restart_rank(variables: t.Mapping[str, t.Any]) -> int:
    """Standbys come first: if the new version fails, they still have the keyring on their disk. The master comes last, because the others need it."""
    server = (variables.get("__sso_before") or {}).get("server") or {}
    if (server.get("mastership") or "passive") != "passive":
        return 2
    return 0 if variables.get("_sso_keeps_copy") else 1
