# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this module util is **PRIVATE** to the collection. It can change at any time.

"""What the module _deliveries and its actions share: paths, the request, and how to read `ssoctl deliver status --json`."""

from __future__ import annotations

import contextlib
import json
import os
import typing as t

SSOCTL = "/opt/ssod/current/bin/ssoctl"
SERVICE = "holdfast-deliver.service"
CONFIG_FILE = "/etc/ssoctl/client.toml"
PLAN_FILE = "/etc/ssoctl/deliveries.json"
UNITS_DIRECTORY = "/etc/systemd/system"
UNIT_FILE = f"{UNITS_DIRECTORY}/{SERVICE}"
STATE_DIRECTORY = "/var/lib/ssoctl"
RUNTIME_DIRECTORY = "/run/holdfast-deliver"
# SELinux lets systemd read credentials below /etc, but not below /var.
CREDENTIALS_DIRECTORY = "/etc/ssoctl/credentials"
DROPIN = "holdfast-credentials.conf"
# Patterns for the shell and for glob.
DROPINS, CREDENTIALS = f"{UNITS_DIRECTORY}/*.d/holdfast-credentials*.conf", f"{CREDENTIALS_DIRECTORY}/*/*"

SELECTION_VARIABLE = "SSOD_SELECTED_DELIVERIES"  # for `ssoctl deliver status`

REAL_SETUP_PATHS = (CONFIG_FILE, "/etc/ssoctl/tls", "/etc/ssod")

# How long a run waits for units. Afterwards, the service goes on watching them (seconds).
UNIT_SECONDS = 120
# The file is right in these states, although its unit may still use the old one.
DELIVERED_STATES = ("current", "pending", "unit-failed")


class Request(t.NamedTuple):
    """What the module _deliveries does. It does nothing if deliveries.json is no longer the `earlier_document`.

    config     the content of client.toml, which is written in any case
    checked    a document that must pass `ssoctl deliver check`, or an empty text
    plan       the result of `plan_deliveries`. If it is empty, the service is removed
    names      the deliveries that the task waits for
    fallback   the plan with the earlier deliveries. It comes back if one of those in `changed` fails
    unit_seconds  how long the run waits until the units have worked with the deliveries in `changed`
    units_down those that an earlier change has left down, so that this one is not to blame for them
    selection  the deliveries and units whose status the task needs, one on each line. If it is empty, it needs all
    """

    earlier_document: str
    config: str
    checked: str
    plan: t.Mapping[str, t.Any]
    names: t.Sequence[str]
    fallback: t.Mapping[str, t.Any]
    changed: t.Sequence[str]
    unit_seconds: int
    units_down: t.Sequence[str] = ()
    selection: str = ""


def find_real_setup() -> str:
    """A file that shows that this machine is a client or an SSO server. Empty if it is neither."""
    return next(filter(os.path.lexists, REAL_SETUP_PATHS), "")


def file_mode(path: str) -> int:
    return 0o600 if path == PLAN_FILE else 0o644


def parse_status(output: str) -> dict[str, t.Any] | None:
    with contextlib.suppress(ValueError, TypeError):
        return dict(json.loads(output))
    return None


def delivery_errors(output: str, names: t.Collection[str]) -> list[str]:
    """Return the errors in the status `output`, but only for the deliveries in `names`. Those of another team must not fail a task."""
    status = parse_status(output)
    if status is None:
        return [" ".join(output.split()) or "ssoctl deliver status has failed"]
    errors = [f"{each['name']}: {each['detail']}" for each in status["deliveries"] if each["name"] in names and each["state"] not in DELIVERED_STATES]
    return errors if status["is_running"] else [*errors, "the service is stopped. Next: journalctl -u holdfast-deliver"]


def list_pending(output: str, names: t.Collection[str]) -> list[str]:
    """What is still to come for the units of these deliveries. Nothing comes from a stopped service, or for a stopped unit."""
    status = parse_status(output)
    found = status["deliveries"] if status and status["is_running"] else ()
    return [f"{each['name']}: {each['detail']}" for each in found if each["name"] in names and each["state"] == "pending" and each.get("verdict") != "stopped"]


def list_broken(output: str, request: Request) -> list[dict[str, t.Any]]:
    """Return the changed deliveries with a unit that worked before the request, and does not now. Release 0.4.0 reports none."""
    found = (parse_status(output) or {}).get("deliveries", ())
    return [each for each in found if each["name"] in request.changed and set(each.get("units_down", ())) - set(request.units_down)]


def list_removed(earlier_document: str, document: str) -> set[str]:
    """The names of the deliveries that only the earlier document has."""
    before, after = ({each["name"] for each in json.loads(text or "{}").get("deliveries", ())} for text in (earlier_document, document))
    return before - after


def needs_restart(output: str, revision: str, names: t.Collection[str]) -> bool:
    """Whether the service needs a restart: it has no status, runs another revision, or one of these deliveries has failed.

    A restart also makes the service compare every file at once.
    """
    status = parse_status(output)
    return status is None or status["revision"] != revision or bool(delivery_errors(output, names))
