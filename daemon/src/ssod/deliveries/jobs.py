"""Carries out the jobs of the state machine. Each runs in a thread of its own, and two jobs never have the same delivery."""

from collections.abc import Callable, Iterable
from contextlib import suppress
from functools import partial

from ssod.deliveries import old_files, systemd
from ssod.deliveries.errors import DeliveryError
from ssod.deliveries.files import read_stamp
from ssod.deliveries.group import (
    Act,
    Acted,
    Check,
    Checked,
    Comparison,
    Job,
    Observe,
    Observed,
    Offer,
    Prepare,
    Prepared,
    Replace,
    Replaced,
    Restore,
    Restored,
    Result,
)
from ssod.deliveries.plan import Plan
from ssod.deliveries.unit_reader import list_failed_sockets, read_unit
from ssod.deliveries.units import UnitView
from ssod.deliveries.writer import FileWriter


def _attempt(work: Callable[[], None]) -> str:
    try:
        work()
    except DeliveryError as error:
        return str(error)
    return ""


def _read_unit(unit: str) -> UnitView:
    return read_unit(unit) if unit else UnitView()


def _act(job: Act, unit: str) -> None:
    if limited := sorted(job.starts | ({unit, *job.members} if job.verb == "restart" else set())):
        systemd.reset_start_limits(limited)
    if job.verb == "restart" and (sockets := list_failed_sockets(unit)):
        systemd.reset_start_limits(sockets)
        for socket in sockets:
            with suppress(DeliveryError):  # systemd refuses this while the service runs
                systemd.refresh_unit("restart", socket)
    if job.verb is not None:
        systemd.refresh_unit(job.verb, unit)
    if job.starts:
        systemd.start_units(sorted(job.starts))


class JobRunner:
    def __init__(self, plan: Plan) -> None:
        self._plan = plan
        self._dests = {each.name: each.dest for each in plan.deliveries}
        self._writers = {each.name: FileWriter(each, plan.runtime_directory) for each in plan.deliveries}

    def run(self, job: Job, unit: str) -> Result:
        """Raises SandboxOutdated."""
        match job:
            case Prepare():
                files = {name: self._compare(name, offer, needs_copy=job.needs_copies) for name, offer in job.offers.items()}
                return Prepared(files, _read_unit(unit))
            case Check():
                reasons = {command: _attempt(partial(systemd.check, command)) for command in job.commands}
                return Checked({command: reason for command, reason in reasons.items() if reason})
            case Replace():
                problems = self._replace(job)
                return Replaced(self._read_stamps(job.offers), problems)
            case Restore():
                return self._restore(job, unit)
            case Observe():
                return Observed(self._read_stamps(job.names), _read_unit(unit))
            case Act():
                return Acted(_attempt(partial(_act, job, unit)), _read_unit(unit))

    def _read_stamps(self, names: Iterable[str]) -> dict[str, str]:
        return {name: read_stamp(self._dests[name]) for name in names}

    def _compare(self, name: str, offer: Offer | str, *, needs_copy: bool) -> Comparison:
        dest = self._dests[name]
        stamp = read_stamp(dest)  # before the read, so that a later edit is noticed
        if isinstance(offer, str):
            return Comparison(stamp)
        try:
            present, is_changed = self._writers[name].prepare(offer.content)
            if present is None:
                return Comparison(stamp, "missing")
            if not is_changed:
                return Comparison(read_stamp(dest))
            return Comparison(stamp, "content", copy=old_files.keep_copy(self._plan, dest, present) if needs_copy else "")
        except DeliveryError as error:
            return Comparison(stamp, problem=str(error))

    def _replace(self, job: Replace) -> dict[str, str]:
        """Write all files first, so that their renames follow each other at once."""
        *others, last = job.offers
        current = last

        def for_others(work: Callable[[str], None]) -> None:
            nonlocal current
            for current in others:
                work(current)
            current = last

        try:
            for_others(lambda name: self._writers[name].stage(job.offers[name].content))
            self._writers[last].write(job.offers[last].content, partial(for_others, lambda name: self._writers[name].commit()))
            for_others(lambda name: self._writers[name].sync())
        except DeliveryError as error:
            return {current: str(error)}
        finally:
            for name in others:
                self._writers[name].discard()
        return {}

    def _restore(self, job: Restore, unit: str) -> Restored:
        problem, lost = "", set[str]()
        for name, old in job.files.items():
            try:
                if (stored := old_files.read_copy(old.copy)) is None and old.copy:
                    lost.add(name)
                else:
                    self._writers[name].restore(stored)
            except DeliveryError as error:
                problem = str(error)
        return Restored(self._read_stamps(job.files), problem, _read_unit(unit), frozenset(lost))
