"""Carries out the jobs of the groups. Each runs in a thread of its own, and two jobs never have the same delivery."""

from collections.abc import Callable, Iterable
from contextlib import suppress
from functools import partial

from ssod.deliveries import old_files, systemd
from ssod.deliveries.errors import DeliveryError
from ssod.deliveries.files import read_stamp
from ssod.deliveries.jobs import Act, Check, Comparison, Job, Observe, Observed, Prepare, Replace, Restore, Written
from ssod.deliveries.offers import Offer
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


def _act(job: Act, unit: str) -> None:
    if limited := sorted(job.starts | ({unit, *job.watched_units, *(job.only or ())} if job.verb == "restart" else set())):
        systemd.reset_start_limits(limited)
    if job.verb == "restart" and (sockets := list_failed_sockets(unit)):
        systemd.reset_start_limits(sockets)
        for socket in sockets:
            with suppress(DeliveryError):  # systemd refuses this while the service runs
                systemd.refresh_unit("restart", socket)
    if job.only is not None:
        systemd.restart_parts(unit, job.only)
    elif job.verb is not None:
        systemd.refresh_unit(job.verb, unit)
    if job.starts:
        systemd.start_units(sorted(job.starts))


class JobRunner:
    def __init__(self, plan: Plan) -> None:
        self._plan = plan
        self._dests = {each.name: each.dest for each in plan.deliveries}
        self._writers = {each.name: FileWriter(each, plan.runtime_directory) for each in plan.deliveries}

    def run(self, job: Job, unit: str) -> object:
        """Carry out one job for the group of `unit`, and return the result that jobs.py describes. Raises SandboxOutdated."""
        match job:
            case Prepare():
                return {name: self._compare(name, offer, needs_copies=job.needs_copies) for name, offer in job.offers.items()}
            case Check():
                reasons = {command: _attempt(partial(systemd.check, command)) for command in job.commands}
                return {command: reason for command, reason in reasons.items() if reason}
            case Replace():
                problems = self._replace(job)
                return Written(self._read_stamps(job.offers), problems)
            case Restore():
                return self._restore(job)
            case Observe():
                return Observed(self._read_stamps(job.names), read_unit(unit, job.watched_units) if unit else UnitView())
            case Act():
                return _attempt(partial(_act, job, unit))

    def read_content(self, name: str, copy: str) -> bytes | None:
        """Return the content of a copy that Prepare has made, or None if it is lost."""
        with suppress(DeliveryError):
            if (stored := old_files.read_copy(copy)) is not None:
                return self._writers[name].decode(stored.content)
        return None

    def _read_stamps(self, names: Iterable[str]) -> dict[str, str]:
        return {name: read_stamp(self._dests[name]) for name in names}

    def _compare(self, name: str, offer: Offer, *, needs_copies: bool) -> Comparison:
        dest, writer = self._dests[name], self._writers[name]
        result = Comparison(read_stamp(dest))  # before the read, so that a later edit is noticed
        try:
            present, difference = writer.prepare(offer.content)
            result = result._replace(difference=difference)
            if needs_copies and difference != "none":
                result = result._replace(old_copy=old_files.keep_copy(self._plan, dest, present) if present else "")
                result = result._replace(new_copy=old_files.keep_copy(self._plan, dest, writer.encode(offer.content)))
        except DeliveryError as error:
            return result._replace(problem=str(error))
        return result

    def _replace(self, job: Replace) -> dict[str, str]:
        """Replace the files, and return the first problem by the name of its delivery.

        All files are written first, so that their renames follow each other at once.
        """
        name = ""
        try:
            for name, offer in job.offers.items():
                self._writers[name].stage(self._writers[name].encode(offer.content))
            for step in (FileWriter.commit, FileWriter.sync):
                for name in job.offers:
                    step(self._writers[name])
        except DeliveryError as error:
            return {name: str(error)}
        finally:
            for each in job.offers:
                self._writers[each].discard()
        return {}

    def _restore(self, job: Restore) -> Written:
        problems, lost = dict[str, str](), set[str]()
        for name, copy in job.copies.items():
            try:
                if (stored := old_files.read_copy(copy)) is None and copy:
                    lost.add(name)
                else:
                    self._writers[name].restore(stored)
            except DeliveryError as error:
                problems[name] = str(error)
        return Written(self._read_stamps(job.copies), problems, frozenset(lost))
