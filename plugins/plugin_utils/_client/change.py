# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides what one task, or the variable sso_deliveries, changes among the deliveries of a host. It never removes what it does not own."""

import dataclasses
import functools
import json
import os
import pathlib
import typing as t

import jinja2
from ansible_collections.holdfast.sso.plugins.module_utils._deliveries import request as paths
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.deliveries import Delivery
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.host import Entry, Host
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.plan import Deliveries, document_entry, plan_deliveries
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.platforms import MIN_SYSTEMD

TEMPLATES = pathlib.Path(__file__).resolve().parents[3] / "roles/client/templates"
METRICS_FILE = "holdfast-deliver.prom"
DEFAULT_METRICS_DIRECTORY = "/var/lib/prometheus/node-exporter"
# After this time, `ssoctl deliver status` calls a unit failed that is still starting.
MAX_START_SECONDS = 300


@dataclasses.dataclass(frozen=True)
class Request:
    """The deliveries that one task, or the variable sso_deliveries, wants on a host.

    With `is_list`, `deliveries` are all of sso_deliveries, and None if that is not set. `texts` are the rendered templates, by `dest`. `config` is
    the content of client.toml. Without a `metrics_directory`, the host keeps its own.
    """

    deliveries: t.Sequence[Delivery] | None
    texts: t.Mapping[str, str]
    config: str
    is_list: bool = False
    absent: t.Sequence[str] = ()
    metrics_directory: str | None = None


@dataclasses.dataclass
class Change:
    """The plan for one Request: what to change on the host, or the `errors` that forbid the change.

    `request` is for the module _deliveries, which has no work unless `is_due`. `diffs` have the form of Ansible.
    """

    errors: list[str] = dataclasses.field(default_factory=list)
    request: paths.Request = dataclasses.field(default_factory=lambda: paths.Request("", "", "", {}, (), {}, (), 0))
    warnings: list[str] = dataclasses.field(default_factory=list)
    removed: list[str] = dataclasses.field(default_factory=list)
    diffs: list[dict[str, str]] = dataclasses.field(default_factory=list)
    is_due: bool = False


@functools.cache
def _load_template(name: str) -> jinja2.Template:
    environment = jinja2.Environment(trim_blocks=True, keep_trailing_newline=True, undefined=jinja2.StrictUndefined)  # noqa: S701  no HTML
    environment.filters["to_json"] = json.dumps
    return environment.from_string((TEMPLATES / name).read_text(encoding="utf-8"))


def render_file(name: str, **variables: t.Any) -> str:
    return _load_template(name).render(variables)


def write_selection(deliveries: t.Sequence[Delivery], absent: t.Iterable[str]) -> str:
    """What a task asks `ssoctl deliver status` for. Another task may have left one of its units down, so it names those too."""
    units = sorted({each["action"]["unit"] for each in deliveries if each["action"]})
    return "\n".join([*(each["name"] for each in deliveries), *absent, *units])


def plan_change(request: Request, host: Host) -> Change:
    try:
        document = host.read_document()
    except ValueError:
        return Change([f"{paths.PLAN_FILE} is damaged: delete it, and run site.yml and the roles that deliver to this host"])
    before = {each["name"]: _with_defaults(each) for each in document.get("deliveries", ())}
    own = {each["name"]: document_entry(each, request.texts.get(each["dest"], ""), paths.CREDENTIALS_DIRECTORY) for each in request.deliveries or ()}
    change, from_tasks = Change(), set(document.get("from_tasks", ()))
    _plan_removals_and_conflicts(change, request, before, own, from_tasks)
    if any(each["credential"] for each in own.values()) and 0 < host.systemd < MIN_SYSTEMD:
        change.errors.append(f"this host has systemd {host.systemd}, and a credential needs {MIN_SYSTEMD}: deliver a file instead")
    after = {name: each for name, each in (before | own).items() if name not in change.removed}
    directory = request.metrics_directory
    if directory is None:
        directory = os.path.dirname(document["metrics_file"]) if "metrics_file" in document else DEFAULT_METRICS_DIRECTORY
    config = request.config if after or not host.is_server or host.read(paths.CONFIG_FILE) else ""

    def plan(entries: t.Mapping[str, Entry], taken: t.Collection[str] = ()) -> dict[str, t.Any]:
        owned = sorted(entries.keys() & {*from_tasks, *taken})
        return _plan_service(list(entries.values()), owned, directory, [host.build, config])

    # The credentials of a unit and of its instances share a limit.
    units = {_unit_family(each) for each in own.values() if each["credential"]}
    checked = {name: each for name, each in after.items() if name in own or (each["credential"] and _unit_family(each) in units)}
    # A run that was killed may have left an entry that has never worked.
    states = (paths.parse_status(host.status) or {}).get("deliveries", ())
    unproven = [each["name"] for each in states if each["state"] == "failed" and not each["versions"]]
    proven = {name: each for name, each in before.items() if name not in own or name not in unproven}
    taken, changed = () if request.is_list else own, [name for name, each in own.items() if each != proven.get(name)]
    change.request = paths.Request(
        earlier_document=host.read(paths.PLAN_FILE),
        config=config,
        checked=plan(checked, taken)["document"] if after else "",  # even without entries, because an old ssoctl refuses the document
        plan=plan(after, taken) if after else {},
        names=list(own),
        fallback=plan(proven) if changed and proven else {},
        changed=changed,
        unit_seconds=_choose_unit_seconds(each for name, each in own.items() if name not in proven),
        units_down=sorted({unit for each in states for unit in each.get("units_down", ())}),
        selection="" if request.is_list else write_selection(request.deliveries or (), request.absent),
    )
    change.is_due = bool(config and not host.has(paths.CONFIG_FILE, config)) or _differs(change.request.plan, host, own)
    texts = {paths.CONFIG_FILE: (host.read(paths.CONFIG_FILE), config)}
    texts |= {name: (_describe(before.get(name)), _describe(after.get(name))) for name in (*own, *change.removed)}
    change.diffs = [{"before_header": name, "after_header": name, "before": old, "after": new} for name, (old, new) in texts.items() if old != new]
    return change


def _choose_unit_seconds(new: t.Iterable[Entry]) -> int:
    """Only this run can take a new credential away again. So it waits for a slow start, and for a second `settle` after one crash."""
    watches = (MAX_START_SECONDS + 2 * each["action"]["settle"] for each in new if each["credential"] and each["action"])
    return int(paths.UNIT_SECONDS + max(watches, default=0))


def _with_defaults(entry: Entry) -> Entry:
    """Return an entry of deliveries.json with defaults for the keys that release 0.3.0 did not write."""
    defaults = {"settle": 15, "revert": True}
    action = entry["action"] and entry["action"] | {key: entry["action"].get(key, value) for key, value in defaults.items()}
    return entry | {"check": entry.get("check", []), "action": action}


def _plan_removals_and_conflicts(
    change: Change, request: Request, before: t.Mapping[str, Entry], own: t.Mapping[str, Entry], from_tasks: t.Collection[str]
) -> None:
    listed = [name for name in before if name not in from_tasks]
    if not request.is_list:
        change.removed = [name for name in request.absent if name in before]
        change.warnings = [f"{name} came from sso_deliveries: remove it there" for name in listed if name in own or name in change.removed]
    elif request.deliveries is None:
        change.warnings = [f"sso_deliveries is not set, so these stay: {', '.join(listed)}. To remove them, set it to []"] if listed else []
    else:
        change.removed = [name for name in listed if name not in own]
        change.warnings = [f"sso_deliveries no longer has {name}, so this run removes that delivery" for name in change.removed]
        change.errors = [
            f"a task holdfast.sso.delivery also writes {name}, in another way: remove it from sso_deliveries, or run that task with state: absent"
            for name, each in own.items()
            if name in from_tasks and each != before[name]
        ]


def _unit_family(entry: Entry) -> str:
    return str(entry["unit"].partition("@")[0])


def _plan_service(entries: t.Sequence[Entry], from_tasks: t.Sequence[str], metrics_directory: str, read_at_start: t.Sequence[str]) -> dict[str, t.Any]:
    directories = list(dict.fromkeys(os.path.dirname(each["dest"]) for each in entries if not each["credential"]))
    unit = render_file(
        "holdfast-deliver.service.j2",
        paths=paths,
        directories=directories,
        metrics_directory=metrics_directory,
        has_credentials=any(each["credential"] for each in entries),
    )
    metrics_file = metrics_directory and f"{metrics_directory.rstrip('/')}/{METRICS_FILE}"
    places = (paths.CREDENTIALS_DIRECTORY, paths.DROPIN, paths.STATE_DIRECTORY, paths.UNIT_FILE)
    return plan_deliveries(Deliveries([], {}, *places, unit, read_at_start, metrics_file, entries, from_tasks))


def _differs(plan: t.Mapping[str, t.Any], host: Host, names: t.Collection[str]) -> bool:
    if not plan:
        return paths.PLAN_FILE in host.files
    wanted = {paths.PLAN_FILE: plan["document"], **plan["unit_files"]}
    has_files = all(host.has(*each) for each in wanted.items()) and host.files.keys() <= {paths.CONFIG_FILE, *wanted, *plan["kept"]}
    return not (has_files and host.is_enabled) or paths.needs_restart(host.status, plan["revision"], names)


def _describe(entry: Entry | None) -> str:
    if entry is None:
        return ""
    settings = (f"{key}: {json.dumps(value, ensure_ascii=False)}\n" for key, value in sorted(entry.items()) if value and key not in ("name", "template"))
    return "".join((*settings, "\n", *entry["template"])).removesuffix("\n") + "\n"
