"""Reads a unit, and the units that are tied to it, from systemd and its journal."""

import functools
import itertools
from collections.abc import Collection, Iterable, Mapping
from typing import NamedTuple

from msgspec.structs import replace

from ssod.deliveries import systemd
from ssod.deliveries.errors import DeliveryError
from ssod.deliveries.plan import Plan
from ssod.deliveries.units import PROPERTIES, Run, UnitView, judge_unit, list_sockets, split_units

_PARTS, _DEPENDENTS = ("ConsistsOf", "PropagatesReloadTo"), ("RequiredBy", "BoundBy")
_PROPERTIES = ("Id", *_PARTS, *_DEPENDENTS, *PROPERTIES)
# The MESSAGE_ID of a unit's start, of a request to stop it, of its end without an error, and of its failure (systemd's catalog).
_STARTED, _STOPPING, _ENDED, _FAILED = (
    "39f53479d3a045ac8e11786248231fbf",
    "de5b426a63be47a7b6ac3eaac82e2f6f",
    "7ad2d189f7e94e70a38c781354912448",
    "d9b373ed55a64feb8242e02dbe79a49c",
)

Properties = Mapping[str, Mapping[str, str]]


def _read_entries(unit: str, *matches: str) -> list[dict[str, str]]:
    entries = systemd.read_journal(
        "--lines=5", "--output-fields=JOB_TYPE,JOB_RESULT,MESSAGE_ID,UNIT_RESULT", f"UNIT={unit}", *matches
    )
    return sorted(entries, key=lambda entry: int(entry["__MONOTONIC_TIMESTAMP"]))


@functools.lru_cache(maxsize=1024)
def _read_ends(journal: "_Journal") -> list[dict[str, str]]:
    """Return the unit's last journal entries about a start or an end. They are cached until the unit changes its state."""
    return _read_entries(journal.unit, *(f"MESSAGE_ID={each}" for each in (_STARTED, _STOPPING, _ENDED, _FAILED)))


class _Journal(NamedTuple):
    """Reads the journal of one unit.

    Only the journal tells a unit that was stopped from one that has ended, and how long it has run.
    """

    unit: str
    changed_at: str

    def read_last_job(self) -> str:
        entries = _read_entries(self.unit, *(f"JOB_TYPE={each}" for each in ("start", "stop", "restart", "reload")))
        last = entries[-1] if entries else {}
        return "dependency" if last.get("JOB_RESULT") == "dependency" else last.get("JOB_TYPE", "")

    def _read_runs(self) -> list[tuple[dict[str, str], dict[str, str]]]:
        """Return each entry about a start or an end, together with the next one."""
        read = _read_ends.__wrapped__ if self.changed_at == "0" else _read_ends  # systemd forgets the times of an unloaded unit
        return list(itertools.pairwise(read(self)))

    def read_crash_times(self) -> tuple[float, ...]:
        ends = (end for start, end in self._read_runs() if end["MESSAGE_ID"] == _FAILED and start["MESSAGE_ID"] != _STOPPING)
        return tuple(int(end["__MONOTONIC_TIMESTAMP"]) / 1e6 for end in ends)

    def read_last_run(self) -> Run:
        for start, end in reversed(self._read_runs()):
            if end["MESSAGE_ID"] in (_ENDED, _FAILED):
                began, ended = (int(each["__MONOTONIC_TIMESTAMP"]) / 1e6 for each in (start, end))
                if start["MESSAGE_ID"] == _STARTED:
                    return Run(ended - began, end.get("UNIT_RESULT", "success"), began)
                return Run() if start["MESSAGE_ID"] == _STOPPING else Run(result=end.get("UNIT_RESULT", ""))
        return Run()


def read_unit(unit: str, watched_units: Collection[str] = ()) -> UnitView:
    """Return the state of a unit, with that of its parts and its dependents.

    systemd may no longer list a dependent that has stopped. So `watched_units` count as dependents too.
    """
    try:
        shown = _read_tied_units({unit, *watched_units})
    except DeliveryError as error:
        return UnitView(unit, problem=str(error))
    views = {
        name: judge_unit(name, each, _Journal(each.get("Id") or name, each.get("StateChangeTimestampMonotonic", "")))
        for name, each in shown.items()
    }
    view, own = views[unit], {unit, shown[unit].get("Id", unit)}
    parts = _follow(shown, [unit], (*_PARTS, *_DEPENDENTS) if unit.endswith(".target") else _PARTS)
    dependents = _follow(shown, _list_ties(shown, parts, _DEPENDENTS), (*_PARTS, *_DEPENDENTS)) | (set(watched_units) - parts)
    # If a part fails that the unit is bound to, systemd stops the unit. A person's stop would have stopped the part too.
    bindings = (views[name] for name in parts - own if own & _list_ties(shown, [name], ["BoundBy"]))
    has_failed_binding = any(each.is_down or each.condition == "ended" or (each.is_up and each.restarts) for each in bindings)
    return view._replace(
        condition="failed" if view.condition == "stopped" and has_failed_binding else view.condition,
        parts=tuple(views[name] for name in sorted(parts - own)),
        dependents=tuple(views[name] for name in sorted(dependents - own)),
    )


def _read_tied_units(names: set[str]) -> Properties:
    shown = dict[str, Mapping[str, str]]()
    while names:
        shown |= systemd.read_units(sorted(names), *_PROPERTIES)
        names = _list_ties(shown, names, (*_PARTS, *_DEPENDENTS)) - shown.keys()
    return shown


def _list_ties(shown: Properties, names: Iterable[str], ties: Iterable[str]) -> set[str]:
    return {unit for name, tie in itertools.product(names, ties) for unit in split_units(shown[name].get(tie, ""))}


def _follow(shown: Properties, first: Iterable[str], ties: Iterable[str]) -> set[str]:
    found = set(first)
    while more := _list_ties(shown, found, ties) - found:
        found |= more
    return found


def list_failed_sockets(unit: str) -> list[str]:
    """Return the failed sockets that start this unit.

    A socket fails when its service reaches the start limit. Raises DeliveryError.
    """
    sockets = list_sockets(systemd.read_properties(unit, "TriggeredBy"))
    shown = systemd.read_units(sockets, "ActiveState") if sockets else {}
    return [name for name, each in shown.items() if each.get("ActiveState") == "failed"]


def merge_aliases(plan: Plan) -> Plan:
    """Give each unit one name, so that its files change together. Raises DeliveryError."""
    units = sorted({each.action.unit for each in plan.deliveries if each.action})
    if len(units) <= 1:
        return plan
    first: dict[str, str] = {}
    names = {unit: first.setdefault(each.get("Id") or unit, unit) for unit, each in systemd.read_units(units, "Id").items()}
    deliveries = (
        replace(each, action=each.action and replace(each.action, unit=names[each.action.unit])) for each in plan.deliveries
    )
    return replace(plan, deliveries=tuple(deliveries))
