"""What servers may answer after restores. It imports nothing of ssod, and knows no signature, time or ledger.

It has the acknowledged operations, numbered by step. A branch is what the database has. What a server holds follows from the
contacts that the test has allowed. If those leave it open, both outcomes are right.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field, replace

# The key of the application's definition. The keys of rights begin with "unit:" or "role:", and the others are configurations.
DEFINITION = ""


@dataclass(frozen=True)
class State:
    """One write of one key, or its deletion if `content` is None. `owner` names the application, and `era` counts the decisions
    before it.
    """

    key: str
    step: int
    era: int
    owner: str
    content: tuple[str, ...] | None
    users: frozenset[str] = frozenset()
    has_extra_field: bool = False


@dataclass(frozen=True)
class Branch:
    """`past` are the states that it has had. `removed` are the values of removed fields."""

    current: dict[str, State] = field(default_factory=dict)
    past: frozenset[State] = frozenset()
    removed: frozenset[str] = frozenset()
    forged: frozenset[str] = frozenset()

    def after(self, *states: State) -> Branch:
        keys = {each.key: each for each in states}
        return replace(self, current=self.current | keys, past=self.past | set(states), forged=self.forged - keys.keys())

    def live(self, key: str) -> State | None:
        state = self.current.get(key)
        return state if state is not None and state.content is not None else None


@dataclass(frozen=True)
class Holding:
    """The server has last seen the state in the database in an era from `first` to `last`. Without `is_sure`, it may lack it."""

    first: int
    last: int
    is_sure: bool = True


@dataclass
class Server:
    """`mirror` is what it has read last, and `held` also has what the database has lost. `era` is the last one that it surely
    knows, and `applied_era` the last one in which it has read the database. `informed` are the steps whose withdrawals it surely
    knows. `follows` is None for a standby, which copies all configurations.
    """

    follows: set[str] | None
    mirror: dict[str, State] = field(default_factory=dict)
    held: dict[State, Holding] = field(default_factory=dict)
    era: int = 0
    applied_era: int = 0
    informed: set[int] = field(default_factory=set)
    has_valid_copy: bool = True

    def is_following(self, key: str) -> bool:
        return self.follows is None or key in self.follows or key == DEFINITION or ":" in key


class Oracle:
    def __init__(self, servers: dict[str, Server]) -> None:
        self.servers = servers
        self.branch = Branch()
        self.states: list[State] = []
        # Each repair begins an era. Values go back only at `keep` or `discard`, in the `decided_era`. Lost deletions surely end
        # in the `settled_era`. After a repair without a choice, they may or may not have ended.
        self.era, self.settled_era, self.decided_era, self.discarded_era = 0, 0, 0, 0
        # In this era, `restore` has written back all values of all servers. Only a reader may still have another one.
        self.restored_era = 0
        # Each withdrawal has a user or the key of a right, and its step. `doubtful` ones may have happened.
        self.withdrawals: list[tuple[str, int]] = []
        self.doubtful: list[tuple[str, int]] = []
        self.application_deletions: list[int] = []
        self.destroyed: dict[tuple[str, tuple[str, ...]], int] = {}
        # The steps that have removed the extra field, and the last step that has written each of its values on purpose.
        self.field_removals: list[int] = []
        self.extra_values: dict[str, int] = {}

    def record(self, *states: State) -> None:
        self.states += states
        self.branch = self.branch.after(*states)

    def decide(self, choice: str | None) -> None:
        self.era += 1
        self.settled_era = self.era if choice else self.settled_era
        self.decided_era = self.era if choice in {"keep", "discard"} else self.decided_era
        self.discarded_era = self.era if choice == "discard" else self.discarded_era

    def share_ledgers(self, names: Iterable[str]) -> None:
        servers = [self.servers[name] for name in names]
        informed, era = set[int]().union(*(each.informed for each in servers)), max(each.era for each in servers)
        for each in servers:
            each.informed, each.era = set(informed), era

    def read_database(self, name: str) -> None:
        server, branch = self.servers[name], self.branch
        server.has_valid_copy, server.applied_era = True, server.era
        had = {state.key for state, each in server.held.items() if each.is_sure}
        server.mirror = {key: each for key, each in branch.current.items() if server.is_following(key) and key not in branch.forged}
        for state, holding in list(server.held.items()):
            current = server.mirror.get(state.key)
            if current is not None and current != state:
                has_no_value = state.content is None or state.key == DEFINITION or ":" in state.key
                # An undelete writes the same version again. Only the history needs to keep it.
                is_in_history = any((each.key, each.content) == (state.key, state.content) for each in branch.past)
                if (has_no_value or is_in_history) and current.step > state.step and current.owner == state.owner:
                    server.held[state] = replace(holding, is_sure=False)
                if state in branch.past:
                    del server.held[state]
        for state in server.mirror.values():
            # A copy notes only the deletion of a row that it has had.
            is_sure = state.content is not None or state.key in had
            server.held[state] = Holding(max(state.era, server.era), self.era, is_sure)

    def lose_copy(self, name: str) -> None:
        server = self.servers[name]
        server.mirror, server.held, server.has_valid_copy = {}, {}, False
        server.follows = None if server.follows is None else set()

    def is_destroyed(self, state: State) -> bool:
        return (state.key, state.content) in self.destroyed

    def is_of_removed_field(self, name: str, value: str, until: float = float("inf")) -> bool:
        """Whether this server knows that the field of this value was removed, even if another field has its name now."""
        return any(self.extra_values[value] < step < until and step in self.servers[name].informed for step in self.field_removals)

    def is_void(self, definition: State) -> bool:
        """The deletion of any application with this name takes the rights of all earlier definitions."""
        return definition.content is None or any(step > definition.step for step in self.application_deletions)

    def is_intact(self, state: State, holding: Holding) -> bool:
        """Whether the server surely has it, and nobody has removed it on purpose."""
        is_removed = self.is_destroyed(state) or (state.key == DEFINITION and self.is_void(state))
        return holding.is_sure and holding.first >= self.discarded_era and not is_removed

    def lost_states(self, name: str, key: str) -> dict[State, Holding]:
        server = self.servers[name]
        return {state: each for state, each in server.held.items() if state.key == key and state != server.mirror.get(key)}

    def may_serve(self, name: str, key: str, owner: str | None, *, has_database: bool) -> list[State | None]:
        """None stands for a refusal."""
        server = self.servers[name]
        base = self.branch.current.get(key) if has_database and key not in self.branch.forged else server.mirror.get(key)
        base = base if base is not None and owner in {None, base.owner} else None
        lost = {state: each for state, each in self.lost_states(name, key).items() if owner in {None, state.owner}}
        sure = [state for state, each in lost.items() if self.is_intact(state, each) and self._surely_counts(state, each)]
        best = max([*sure, *filter(None, [base])], key=lambda each: each.step, default=None)
        era = server.era if has_database else server.applied_era
        newer = [
            state for state, each in lost.items() if self._may_count(state, each, era) and state.step > (best.step if best else -1)
        ]
        possible = [best, *newer]
        is_doubtful = any(each is not None and (self.is_destroyed(each) or each.content is None) for each in possible)
        is_doubtful |= any(not lost[each].is_sure for each in newer) or not (has_database or server.has_valid_copy)
        # The removal of a field makes a version, which the server may have missed before the row was forged.
        has_lost_field = best is not None and best.content is not None and f"x{best.content[0]}" in self.branch.removed
        is_doubtful |= has_lost_field and key in self.branch.forged
        return [each for each in possible if each is None or each.content is not None] + [None] * is_doubtful

    def _surely_counts(self, state: State, holding: Holding) -> bool:
        return holding.first >= (self.decided_era if state.content and not self.is_destroyed(state) else self.era)

    def _may_count(self, state: State, holding: Holding, known_era: int) -> bool:
        end = max(self.decided_era, self.restored_era) if state.content else self.settled_era
        return holding.last >= end or known_era < end

    def is_entitled(self, user: str, definition: State | None) -> bool:
        if definition is None or user not in definition.users or self.is_void(definition):
            return False
        return not any(who == user and step > definition.step for who, step in self.withdrawals + self.doubtful)

    def knows_withdrawal(self, name: str, user: str) -> bool:
        """Unless somebody has granted the right again."""
        granted = max(each.step for each in self.states if user in each.users or (each.key == user and each.content is not None))
        return any(who == user and step > granted and step in self.servers[name].informed for who, step in self.withdrawals)

    def recoverable(self, names: Iterable[str], key: str) -> list[State]:
        """The lost states with a value that these servers surely have."""
        lost = [each for name in names for each in self.servers[name].held.items() if each[0].key == key]
        return [state for state, each in lost if state not in self.branch.past and state.content and self.is_intact(state, each)]

    def offered(self, names: Iterable[str], key: str) -> list[State]:
        """All states that these servers may have."""
        held = (each for name in names for each in self.servers[name].held.items())
        return [state for state, each in held if state.key == key and each.last >= self.discarded_era]
