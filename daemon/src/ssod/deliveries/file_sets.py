"""Keeps the old and the newest set of a group's files, and puts one of them in place. It knows nothing of the unit's state."""

import math
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence

from ssod.deliveries.jobs import Check, Comparison, Environment, Failures, Prepare, Replace, Restore, Work, Written
from ssod.deliveries.offers import Offer
from ssod.deliveries.plan import Delivery
from ssod.deliveries.state import DeliveryRecord, NewFile, OldFile
from ssod.system.backoff import Backoff

# The pauses between attempts. They need no jitter, because the files and the units belong to this host alone.
NO_FAILURES = Backoff(10.0, 300.0, jitter=0.0)
# A `check` may be a login, and failed logins can lock an account. So it may refuse a value this often, and its result is reused.
MAX_REFUSALS, CHECK_VALID_SECONDS = 5, 5.0

Names = frozenset[str]


class FileSets:
    """The files of one group: installs new values, holds refused ones back, and puts the old set back.

    It calls `on_replaced` for files that the unit must get, and says whether a new credential is among them. It calls `on_undone`
    for files that the unit had since the given time.
    """

    def __init__(
        self,
        deliveries: Sequence[Delivery],
        records: Mapping[str, DeliveryRecord],
        environment: Environment,
        on_replaced: Callable[[Collection[str], bool], None],
        on_undone: Callable[[Collection[str], float], Work[None]],
    ) -> None:
        self._deliveries = {each.name: each for each in deliveries}
        self._now, self._log, self._on_replaced, self._on_undone = environment.now, environment.log, on_replaced, on_undone
        self._links = _link_by_configuration(deliveries)
        self._checks = tuple(dict.fromkeys(each.check for each in deliveries if each.check))
        self.may_revert = all(each.action and each.action.revert for each in deliveries)
        self._needs_copies = bool(self._checks) or any(each.action for each in deliveries)
        self.records = records
        self.stamps = {name: each.stamp for name, each in records.items()}  # At the last comparison.
        self.offers: dict[str, Offer | str] = {}  # A text says why there is no offer.
        self.dirty: set[str] = set()  # These must be compared with their offers.
        self.retry = self.undo_retry = NO_FAILURES
        self.check_failures: Failures | None = None  # With the files in place. None if that is not known.
        self._checked_at = self._old_is_refused_until = -math.inf
        self._answered: set[str] = set()  # The other offers are from copies.

    def _list(self, condition: Callable[[DeliveryRecord], object]) -> Names:
        return frozenset(name for name, each in self.records.items() if condition(each))

    def _linked_with(self, names: Iterable[str]) -> Names:
        return frozenset[str]().union(*{self._links[name] for name in names})

    @property
    def held(self) -> Names:
        return self._list(lambda each: each.held)

    @property
    def old_set(self) -> Names:
        return self._list(lambda each: each.fallback)

    @property
    def incomplete(self) -> Names:
        return self._list(lambda each: each.undo)

    def list_held_by(self, judge: str) -> list[NewFile]:
        return [each.held for each in self.records.values() if each.held and each.held.held_by == judge]

    def take_offer(self, name: str, offer: Offer | str) -> None:
        earlier, record = self.offers.get(name) if name in self._answered else None, self.records[name]
        if offer == earlier:
            return
        self.offers[name] = offer
        self._answered.add(name)
        self.dirty.add(name)
        if isinstance(offer, Offer) and isinstance(earlier, Offer) and offer.content == earlier.content:
            record.offer = offer.id if record.offer == earlier.id else record.offer
            if record.newest and record.newest.offer == earlier.id:
                record.newest.offer = offer.id
        elif record.problem or record.held:
            self.retry = NO_FAILURES

    def notice_edits(self, stamps: Mapping[str, str]) -> None:
        touched = {name for name in self.offers if stamps[name] != self.stamps[name]}
        self._release(self._linked_with(name for name in touched if not stamps[name]))  # Nothing has the old content any more.
        self.dirty |= touched
        self.stamps |= {name: stamps[name] for name in touched}

    def _release(self, names: Names) -> None:
        """Treat these files as new. The other held files may have been good all along, so they get their tries again."""
        if held := self.held & names:
            for name, record in self.records.items():
                if name in held:
                    record.newest = None
                elif record.held:
                    record.held.refusals, record.held.had_second_try = 0, False
        self.dirty |= names

    def start_over(self) -> None:
        self.dirty, self.retry, self.undo_retry = set(self.offers), NO_FAILURES, NO_FAILURES
        for record in self.records.values():
            record.is_repaired = False
            if record.held:
                record.held.refusals = min(record.held.refusals, MAX_REFUSALS - 1)

    def forget_old(self) -> None:
        for record in self.records.values():
            record.fallback, record.newest = None, record.held

    def plan_retry(self) -> float:
        """Return when `update` tries again what has failed."""
        if not (self._list(lambda each: each.problem) or (self._checks and self.held)):
            self.retry = NO_FAILURES
            return math.inf
        self.retry = self.retry if self.retry.failures else self.retry.after_failure(self._now())
        return self.retry.at

    def update(self, *, is_retry: bool) -> Work[None]:
        """Install the files that have new values. The held files stay old, so that a wrong password blocks no certificate."""
        if is_retry:
            self.dirty |= self._list(lambda each: each.problem)
        self._checked_at = -math.inf  # The target may have changed just before the value.
        self._release(self._linked_with(name for name in self.dirty if self._has_new_offer(name)))
        names, held, self.dirty = self._linked_with(self.dirty), self._linked_with(self.held), set()
        for name in names & held & self.offers.keys():
            self._set_problem(name, offer if isinstance(offer := self.offers[name], str) else "")
        refused = self._linked_with(self._list(lambda each: each.held and each.held.held_by == "check"))
        yield from self._install(names - held)
        own = self._linked_with(self.held - held)  # `check` has just refused these. A key may need a certificate that is held.
        if own and not (refused and (yield from self._install(own | refused))):
            yield from self._install_one_by_one(own, must_pass=False)
        if is_retry and held and self._checks:
            # If the old files fail, the target may have changed. The unit need not show that.
            yield from self.use_newest(held if (yield from self.check()) else refused, must_pass=True)
        if is_retry:
            self.retry = self.retry.after_failure(self._now())

    def _has_new_offer(self, name: str) -> bool:
        offer, record = self.offers.get(name), self.records[name]
        return isinstance(offer, Offer) and offer.id != (record.newest.offer if record.newest else record.offer)

    def use_newest(self, held: Names, *, must_pass: bool) -> Work[bool]:
        has_no_tries = sum(each.refusals >= MAX_REFUSALS for each in self.list_held_by("check")) >= len(held & self.held)
        if not held or (has_no_tries and not (yield from self.check())):
            return False
        is_installed = yield from self._install(self._linked_with(held), must_pass=must_pass)
        return is_installed or (yield from self._install_one_by_one(held, must_pass=must_pass))

    def _install_one_by_one(self, names: Names, *, must_pass: bool) -> Work[bool]:
        links, is_any_installed = sorted({self._links[name] for name in names}, key=min), False
        for each in links if len(links) > 1 and self._checks else ():
            is_any_installed |= yield from self._install(each, must_pass=must_pass)
        return is_any_installed

    def check(self) -> Work[Failures]:
        if self.check_failures is None or self._now() > self._checked_at + CHECK_VALID_SECONDS:
            self.check_failures, self._checked_at = (yield Check(self._checks)) if self._checks else {}, self._now()
        return self.check_failures or {}

    def _install(self, names: Names, *, must_pass: bool = False) -> Work[bool]:
        """Replace all files that differ, or none. Unless they `must_pass`, a check may fail that fails with the old files too."""
        if not (changed := (yield from self._prepare(names))):
            return False
        before = {} if must_pass else (yield from self.check())
        written: Written = yield Replace(changed)
        self.check_failures = None
        if written.problems:
            self.dirty |= changed.keys() - self._fail_together(written.problems, changed)
        after = {} if written.problems else (yield from self.check())
        if refusal := next((reason for command, reason in after.items() if command not in before), ""):
            self._log(f"{refusal} with the new files, so the old ones stay: {', '.join(changed)}", is_problem=True)
            for name in changed:
                self._set_problem(name, "")
                if newest := self.records[name].newest:
                    newest.held_by, newest.reason, newest.refusals = "check", refusal, newest.refusals + 1
        if written.problems or refusal:
            yield from self.undo()
            return False
        if not self.old_set:
            self._old_is_refused_until = self._now() + NO_FAILURES.longest if before.keys() - after.keys() else -math.inf
        self._commit(changed, written.stamps, next(iter(after.values()), ""))
        return True

    def _prepare(self, names: Names) -> Work[dict[str, Offer]]:
        """Return the offers that differ from their files, and record how to undo their installation."""
        offers = {name: offer for name in sorted(names) if isinstance(offer := self.offers.get(name), Offer)}
        problems = {name: offer for name in sorted(names) if isinstance(offer := self.offers.get(name), str)}
        unanswered = self._linked_with(names - self.offers.keys())
        files: Mapping[str, Comparison] = (yield Prepare(offers, self._needs_copies)) if offers and not self.incomplete else {}
        changed = {}
        for name, file in files.items():
            self.stamps[name] = file.stamp
            if file.problem:
                problems[name] = file.problem
            elif file.difference == "none":
                self._accept(name, offers[name], file.stamp)
            elif file.difference == "content" and self._has_had_its_restart(name, offers[name]):
                self._accept(name, offers[name], self.records[name].stamp)
            elif name not in unanswered:
                changed[name] = offers[name]
        failed = self._fail_together(problems, changed)
        changed = {name: offer for name, offer in changed.items() if name not in failed}
        for name, offer in changed.items():
            record = self.records[name]
            record.incoming, record.ranks = offer.versions, offer.ranks
            if self._needs_copies:
                record.undo = OldFile(files[name].old_copy, record.versions, self._now())
                record.newest = record.held or NewFile(offer.id, "", offer.versions)
                record.newest.offer, record.newest.copy, record.newest.versions = offer.id, files[name].new_copy, offer.versions
        return changed

    def _fail_together(self, problems: Mapping[str, str], changed: Collection[str]) -> Names:
        """Return the files that have failed, and those that must change with them."""
        causes = {self._links[name]: name for name in problems}
        for name in (*problems, *changed):
            if cause := causes.get(self._links[name]):
                self._set_problem(name, problems.get(name) or f"it must change together with {cause}, which has failed")
        return self._linked_with(problems)

    def _set_problem(self, name: str, problem: str) -> None:
        record = self.records[name]
        if problem and problem != record.problem:
            self._log(f"{name} stays as it is: {problem}", is_problem=True)
        record.problem, record.is_checked = problem, name in self._answered

    def _accept(self, name: str, offer: Offer, stamp: str) -> None:
        record = self.records[name]
        record.versions, record.incoming, record.ranks = offer.versions, {}, offer.ranks
        record.offer, record.warning, record.stamp = offer.id, "", stamp
        if record.newest and record.fallback:
            record.newest.offer, record.newest.held_by = offer.id, ""
        else:
            record.newest = None
        self._set_problem(name, "")

    def _has_had_its_restart(self, name: str, offer: Offer) -> bool:
        """A program that edits or deletes its own file would otherwise be restarted without end."""
        record, action = self.records[name], self._deliveries[name].action
        return record.is_repaired and record.offer == offer.id and action is not None and action.verb == "restart"

    def _commit(self, changed: Mapping[str, Offer], stamps: Mapping[str, str], check_failure: str) -> None:
        needs_action = not all(self._has_had_its_restart(*each) for each in changed.items())
        has_new_credential = any(self._deliveries[name].credential and not self.records[name].versions for name in changed)
        for name, offer in changed.items():
            record = self.records[name]
            old, record.undo, record.is_repaired = record.undo, None, record.offer == offer.id
            # A revert must not remove a file that was only put back. Nor a credential, because its unit could not start without it.
            may_remove = not (record.is_repaired or self._deliveries[name].credential)
            if self.may_revert and needs_action and old and (old.copy or may_remove):
                record.fallback = record.fallback or old
            self.stamps[name] = stamps[name]
            self._accept(name, offer, stamps[name])
            self._log(f"{name} has " + ", ".join(f"{config} version {version}" for config, version in offer.versions.items()))
            if check_failure:
                record.warning = f"{check_failure}, with the old file too"
        if needs_action:
            self._on_replaced(changed, has_new_credential)

    def may_use_old(self) -> Work[bool]:
        """Whether there is an old set that is worth trying.

        An old set that `check` has refused a moment ago is not even put in place, unless the newest fails too.
        """
        is_refused = self._now() < self._old_is_refused_until
        return bool(self.old_set) and not (is_refused and not (yield from self.check()))

    def use_old(self, reason: str) -> Work[bool]:
        """Put the old set back, and hold the newest files back for this `reason`.

        Return False if `check` has refused the old set, so that the newest is in place again.
        """
        names, before = self.old_set, self.check_failures or {}
        self._log(f"{reason}, so the old files come back: {', '.join(sorted(names))}", is_problem=True)
        for record in map(self.records.__getitem__, names):
            record.newest = record.newest or NewFile(record.offer, "", record.versions)
            record.newest.held_by, record.newest.reason = "unit", reason
            record.undo, record.fallback, record.offer = record.fallback, None, ""
            record.incoming = record.incoming or record.versions
        if (yield from self._restore()) and (yield from self.check()).keys() - before.keys():
            return not (yield from self._install(self._linked_with(names)))
        return True

    def undo(self) -> Work[None]:
        """Take back a change that is not complete."""
        olds = {name: each.undo for name, each in self.records.items() if each.undo}
        if olds and (yield from self._restore()):
            yield from self._on_undone(olds, min(each.saved_at for each in olds.values()))

    def _restore(self) -> Work[bool]:
        olds = {name: each.undo for name, each in self.records.items() if each.undo}
        written: Written = yield Restore({name: each.copy for name, each in olds.items()})
        self.check_failures = None
        if written.problems:
            for name in olds:
                self._set_problem(name, f"the old file cannot be put back: {next(iter(written.problems.values()))}")
            self.undo_retry = self.undo_retry.after_failure(self._now())
            return False
        for name, old in olds.items():
            record = self.records[name]
            record.undo, record.newest, record.versions, record.stamp = None, record.held, old.versions, written.stamps[name]
            self.stamps[name] = record.stamp
        self._release(self._linked_with(written.lost))
        if self.undo_retry.failures:
            self.dirty, self.undo_retry = self.dirty | olds.keys(), NO_FAILURES
        return True


def _link_by_configuration(deliveries: Sequence[Delivery]) -> dict[str, Names]:
    """Return for each delivery those that must change with it, because they share a configuration. That includes the delivery."""
    users: dict[object, set[str]] = {}
    for delivery in deliveries:
        for config in delivery.parse_template().configs:
            users.setdefault(config, set()).add(delivery.name)
    links: dict[str, Names] = {}
    for names in users.values():
        merged = frozenset(names).union(*{links[name] for name in names if name in links})
        links |= dict.fromkeys(merged, merged)
    return links
