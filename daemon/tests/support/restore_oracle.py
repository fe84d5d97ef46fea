"""What the servers of the restore model may answer. It knows only who has heard of which change, and no stamps or counts."""

from __future__ import annotations

import itertools
from dataclasses import dataclass, field, replace
from typing import NamedTuple

DISABLED = "disabled"


class Fact(NamedTuple):
    """One change. `value` is None if it has deleted or withdrawn something. A partial change has built on the step `base`."""

    step: int
    key: str
    value: str | None
    owner: str
    base: int | None = None

    @property
    def takes_away(self) -> bool:
        return self.value in {None, DISABLED}


def newest(facts: frozenset[Fact], key: str) -> Fact | None:
    return max((each for each in facts if each.key == key), default=None)


@dataclass(frozen=True)
class Holder:
    """A server or a database. It has heard of the facts in `knows`, and has the values of those in `rows`.

    People have decided about the facts in `decided`, or no restore has lost them.
    """

    knows: frozenset[Fact] = frozenset()
    rows: frozenset[Fact] = frozenset()
    decided: frozenset[Fact] = frozenset()

    def learn(self, other: Holder, *, with_rows: bool) -> Holder:
        return replace(self, knows=self.knows | other.knows, rows=self.rows | other.rows if with_rows else self.rows)

    @property
    def undecided(self) -> frozenset[Fact]:
        return self.knows - self.decided


@dataclass
class Oracle:
    servers: dict[str, Holder]
    database: Holder = field(default_factory=Holder)
    facts: frozenset[Fact] = frozenset()
    destroyed: dict[str, Fact] = field(default_factory=dict)
    # Somebody has edited the database. From then on, it may refuse anything, and teaches nobody anything.
    is_forged: bool = False
    _steps: itertools.count[int] = field(default_factory=lambda: itertools.count(1))

    def record(self, server: str, key: str, value: str | None, owner: str, base: Fact | None = None) -> Fact:
        fact, database = Fact(next(self._steps), key, value, owner, base and base.step), self.database
        self.facts |= {fact}
        self.database = Holder(database.knows | {fact}, database.rows | {fact}, database.decided | {fact})
        self.servers[server] = self.servers[server].learn(Holder(frozenset({fact}), frozenset({fact})), with_rows=server != "s1")
        return fact

    def share(self, names: list[str]) -> None:
        """These servers use the database."""
        for name in names:
            self.database = self.database.learn(self.servers[name], with_rows=True)
        for name in names if not self.is_forged else ():
            self.servers[name] = self.servers[name].learn(self.database, with_rows=name != "s1")

    def stored(self, key: str) -> Fact | None:
        """What the database's own tables have."""
        return newest(self.database.decided, key)

    @property
    def is_complete(self) -> bool:
        """Whether the database has heard of every change."""
        return self.database.knows == self.facts and not self.is_forged

    def must_hold(self, prefixes: tuple[str, ...]) -> bool:
        """Whether the database has heard that one of these keys has another value than its tables say."""
        lost = (newest(self.database.knows, each.key) for each in self.database.undecided if each.key.startswith(prefixes))
        return not self.is_forged and any(each and each.value != getattr(self.stored(each.key), "value", None) for each in lost)

    def is_forked(self, fact: Fact) -> bool:
        """Whether a partial change has missed a lost one, about which nobody has decided."""
        lost = newest(frozenset(each for each in self.database.undecided if each.step < fact.step), fact.key)
        return fact.base is not None and lost is not None and lost.step > fact.base and not self.is_forged

    def may_serve(self, server: str, key: str) -> set[str | None]:
        """No server gives anything older than it has heard of."""
        known = newest(self.servers[server].knows, key)
        return {each.value for each in self.facts if each.key == key and (known is None or each.step >= known.step)}

    def settle(self) -> None:
        self.database = replace(self.database, decided=self.database.knows)
