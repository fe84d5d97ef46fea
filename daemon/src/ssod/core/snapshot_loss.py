"""Decides whether values have vanished from the SSO database without ssod, and which snapshot is kept because of that.

Each snapshot has a census of the database, which is compared with that of the snapshot before. No rule uses a clock.
"""

import zlib
from collections.abc import Collection, Iterable, Iterator
from typing import Annotated, Literal

import msgspec

from ssod.core.snapshots import Counter, KeptSnapshot

# A census counts in this many groups, so that new entries do not hide the loss of others.
CENSUS_GROUPS = 32
_NOUNS = {"application": "application", "config": "configuration", "mapping": "mapping"}

Groups = Annotated[list[int], msgspec.Meta(min_length=CENSUS_GROUPS, max_length=CENSUS_GROUPS)]
# What a person has done to the database since the last snapshot. A promotion repairs it too.
Mark = Literal["restored", "repaired"]


class Census(msgspec.Struct, frozen=True):
    """Numbers that ssod changes in only one direction. docs/reference/formats.md specifies them."""

    known: Groups
    checksum: int
    missing: dict[str, int]
    lacking: Groups
    versions: Groups | None = None
    # Release 0.5.0 requires this member.
    definitions: Groups = msgspec.field(default_factory=lambda: [-1] * CENSUS_GROUPS)


class Loss(msgspec.Struct, frozen=True, omit_defaults=True):
    """`kept` is the last snapshot from before the loss. `went_back`: the whole database was put back to an earlier moment.
    `lost_history`: at least so many entries have vanished together with their history. `lost_changes`: at least so many
    versions are gone, because the database went back.
    """

    sentence: str
    kept: str
    kept_counter: Counter = 0
    noticed_at: str = ""
    went_back: bool = False
    lost_history: int = 0
    lost_changes: int = 0

    @property
    def kept_snapshot(self) -> KeptSnapshot:
        return KeptSnapshot(self.kept, self.kept_counter)


class Checkpoint(msgspec.Struct, frozen=True):
    """What the master needs to know of its last snapshot. During a loss, `census` is the one from before the loss."""

    snapshot: str
    counter: Counter
    census: Census | None = None
    loss: Loss | None = None


class CensusTaker:
    def __init__(self) -> None:
        self._known, self._lacking, self._versions = ([0] * CENSUS_GROUPS for _unused in range(3))
        self._missing = dict.fromkeys(_NOUNS, 0)
        self._checksum = 0

    def count(self, application: str, kind: str, name: str, facts: Iterable[tuple[str, int, int]]) -> None:
        """Call this once for each application, configuration and mapping. Each of its rows is a fact: a source, a version, and
        the number of values that its signature covers. The source is "entry", "value", or the action of a record in the history.
        """
        exists, lacking, version, newest, actions = False, 0, 0, 0, list[str]()
        for source, number, signed_values in facts:
            if source == "entry":
                exists, lacking, version = True, lacking + signed_values, number
            elif source == "value":
                lacking -= 1
            elif number > newest:
                newest, actions = number, [source]
            elif number == newest:
                actions.append(source)
        if not exists and not actions:
            return
        hashed, group = zlib.crc32(f"{application}\0{kind}\0{name}".encode()), zlib.crc32(application.encode()) % CENSUS_GROUPS
        self._known[hashed % CENSUS_GROUPS] += 1
        self._versions[hashed % CENSUS_GROUPS] += max(version, newest)
        self._checksum = (self._checksum + hashed // CENSUS_GROUPS) % (1 << 16)
        self._lacking[group] += max(0, lacking)
        if not exists and kind in self._missing and _should_exist(kind, actions):
            self._missing[kind] += 1

    def finish(self) -> Census:
        return Census(self._known, self._checksum, self._missing, self._lacking, self._versions)


def _should_exist(kind: str, actions: list[str]) -> bool:
    """`actions` are those of the newest version. An undeleted application gets a new version, and other entries keep theirs."""
    undeleted = 0 if kind == "application" else actions.count("undelete")
    return actions.count("delete") <= undeleted and set(actions) != {"destroy"}


def choose_checkpoint(candidates: Iterable[Checkpoint | None]) -> Checkpoint | None:
    """The newest one that has a census. Of equal ones, the first."""
    return max((each for each in candidates if each and each.census), key=lambda each: each.counter, default=None)


def judge_census(
    census: Census, now: str, *, previous: Checkpoint | None, stored: Checkpoint | None, marks: Collection[str] = ()
) -> tuple[Census, Loss | None]:
    """Returns the census with which the next one is compared, and the loss. `previous` is the newest checkpoint that the master
    knows, and `stored` the one in the database, which goes back with the database.
    """
    went_back = False
    if previous is not None:
        is_behind = stored is not None and stored.counter < previous.counter
        went_back = is_behind or (previous.loss is not None and previous.loss.went_back)
        if "restored" in marks or (went_back and "repaired" in marks):
            # Somebody has chosen this state. Only a loss that this state has brought with it continues.
            previous, went_back = stored if stored and stored.loss and not stored.loss.went_back else None, False
    if previous is None or previous.census is None:
        return census, None
    before, loss = previous.census, previous.loss or Loss("", previous.snapshot, previous.counter, now)
    unknown, lacking = _count_unknown(before, census, earlier=loss.lost_history), _count_lacking(before, census)
    parts = list(_describe_losses(before, census, unknown, sum(lacking)))
    changes = _count_lost_changes(before, census, earlier=loss.lost_changes) if went_back else 0
    if changes and not parts:
        parts = [f"at least {changes} {'change' if changes == 1 else 'changes'}"]
    if not parts:
        return census, None
    cause = "the SSO database has gone back in time" if went_back else "values have vanished from the SSO database without ssod"
    sentence = f"{cause} (noticed at {loss.noticed_at}): it lacks {', '.join(parts)}"
    baseline = msgspec.structs.replace(
        before,
        lacking=[old if lost else new for old, new, lost in zip(before.lacking, census.lacking, lacking, strict=True)],
    )
    return baseline, msgspec.structs.replace(
        loss, sentence=sentence, went_back=went_back, lost_history=unknown, lost_changes=changes
    )


def _count_unknown(before: Census, now: Census, *, earlier: int) -> int:
    """At least so many entries are gone with their history. Other entries do not make up for the `earlier` ones."""
    is_same = (before.known, before.checksum) == (now.known, now.checksum)
    gone = sum(max(0, old - new) for old, new in zip(before.known, now.known, strict=True))
    return max(gone, 0 if is_same else earlier or int(before.known == now.known))


def _count_lost_changes(before: Census, now: Census, *, earlier: int) -> int:
    """Later changes do not make up for the `earlier` ones. Release 0.3.0 did not count versions."""
    if before.versions is None or now.versions is None or before.versions == now.versions:
        return 0
    return max(earlier, sum(max(0, old - new) for old, new in zip(before.versions, now.versions, strict=True)))


def _count_lacking(before: Census, now: Census) -> list[int]:
    """The values that each group has lost. If ssod removes a field, it signs each entry again."""
    return [max(0, new - old) for old, new in zip(before.lacking, now.lacking, strict=True)]


def _describe_losses(before: Census, now: Census, unknown: int, lacking: int) -> Iterator[str]:
    for kind, noun in _NOUNS.items():
        if (count := now.missing.get(kind, 0) - before.missing.get(kind, 0)) > 0:
            yield f"{count} {noun}{'' if count == 1 else 's'}"
    if lacking:
        yield f"{lacking} {'value' if lacking == 1 else 'values'} of configurations or mappings that still exist"
    if unknown:
        yield f"at least {unknown} {'entry with its' if unknown == 1 else 'entries with their'} history"
