"""The table that says what happens to the deliveries of one unit (docs/internals/adr/0022). group.py carries it out.

A row has a phase, an input, and steps. The first step whose effect succeeds sets the next phase. Without a row, or if no effect
succeeds, the phase stays. So nothing happens to a unit while a person has stopped it.
"""

from enum import Enum, auto
from typing import NamedTuple

from ssod.deliveries.verdict import Verdict


class Phase(Enum):
    IDLE = "idle"  # The unit works, and no change is open.
    DOWN = "down"  # The unit does not work, and no change is to blame.
    STARTING_ONCE = "starting-once"  # A unit that was down has new files.
    WAITING = "waiting"  # A unit that worked has new files. Its reload or restart waits for the spread.
    WATCHING = "watching"  # The unit has got the files, and must now work for `settle`.
    REVERTING = "reverting"  # The old files are back, and the unit must get them.
    REVERTED = "reverted"  # The unit has the old files. The newest are held back.
    PAUSING = "pausing"  # The unit has failed with every set. The next round begins after a pause.


class Files(Enum):
    """The inputs besides the verdict. The first is an event. Each pass gives one of the other two, before the verdict."""

    REPLACED = auto()  # A new value has replaced a file.
    HELD_BACK = auto()  # The unit or `check` has refused a newest file.
    NONE_HELD_BACK = auto()


class Effect(Enum):
    NONE = auto()
    REMEMBER_UNIT = auto()  # Note what works now, because only that is repaired later.
    FORGET_OLD = auto()  # Delete the old set.
    FINISH = auto()  # Delete the old set, and close the change once no dependent is down.
    ACT = auto()  # Reload or restart the unit. Fails while it stops, or is too young for a reload.
    USE_NEWEST = auto()  # Put the held files in place. Fails if there are none, or if `check` refuses them (rule 2).
    USE_OLD = auto()  # Put the old set in place. Fails if there is none, or if `check` refuses only the old set.


class Step(NamedTuple):
    """One step of a row in the table: an effect, and the phase that follows if the effect succeeds.

    With `when_due`, the step waits for a part of the spread, the pause, or the only second try.
    """

    effect: Effect
    phase: Phase
    when_due: bool = False


TABLE: dict[tuple[Phase, Verdict | Files], tuple[Step, ...]] = {
    (Phase.IDLE, Verdict.WORKING): (Step(Effect.FINISH, Phase.IDLE),),
    (Phase.IDLE, Verdict.BROKEN): (Step(Effect.NONE, Phase.DOWN),),
    (Phase.IDLE, Verdict.STOPPED): (Step(Effect.NONE, Phase.DOWN),),
    (Phase.IDLE, Files.REPLACED): (Step(Effect.REMEMBER_UNIT, Phase.WAITING),),
    (Phase.IDLE, Files.HELD_BACK): (Step(Effect.REMEMBER_UNIT, Phase.REVERTED),),
    (Phase.DOWN, Verdict.WORKING): (Step(Effect.FINISH, Phase.IDLE),),
    (Phase.DOWN, Files.REPLACED): (Step(Effect.FORGET_OLD, Phase.STARTING_ONCE),),
    (Phase.STARTING_ONCE, Verdict.WORKING): (Step(Effect.ACT, Phase.DOWN),),
    (Phase.STARTING_ONCE, Verdict.STARTING): (Step(Effect.ACT, Phase.DOWN),),
    (Phase.STARTING_ONCE, Verdict.BROKEN): (Step(Effect.ACT, Phase.DOWN),),
    (Phase.STARTING_ONCE, Verdict.STOPPED): (Step(Effect.NONE, Phase.DOWN),),
    (Phase.STARTING_ONCE, Files.REPLACED): (Step(Effect.FORGET_OLD, Phase.STARTING_ONCE),),
    (Phase.WAITING, Verdict.WORKING): (Step(Effect.ACT, Phase.WATCHING, when_due=True),),
    (Phase.WAITING, Verdict.STARTING): (Step(Effect.ACT, Phase.WATCHING, when_due=True),),
    (Phase.WAITING, Verdict.BROKEN): (Step(Effect.ACT, Phase.WATCHING),),
    (Phase.WATCHING, Verdict.WORKING): (Step(Effect.FINISH, Phase.IDLE),),
    (Phase.WATCHING, Verdict.BROKEN): (
        Step(Effect.USE_NEWEST, Phase.WAITING),  # A new key may need the certificate that is held back.
        Step(Effect.USE_OLD, Phase.REVERTING),
        Step(Effect.NONE, Phase.PAUSING),
    ),
    (Phase.WATCHING, Files.REPLACED): (Step(Effect.NONE, Phase.WAITING),),
    (Phase.REVERTING, Verdict.WORKING): (Step(Effect.ACT, Phase.REVERTED),),
    (Phase.REVERTING, Verdict.STARTING): (Step(Effect.ACT, Phase.REVERTED),),
    (Phase.REVERTING, Verdict.BROKEN): (Step(Effect.ACT, Phase.REVERTED),),
    (Phase.REVERTING, Files.REPLACED): (Step(Effect.NONE, Phase.WAITING),),
    (Phase.REVERTED, Verdict.WORKING): (Step(Effect.USE_NEWEST, Phase.WAITING, when_due=True),),
    (Phase.REVERTED, Verdict.BROKEN): (Step(Effect.USE_NEWEST, Phase.PAUSING), Step(Effect.NONE, Phase.PAUSING)),
    (Phase.REVERTED, Files.REPLACED): (Step(Effect.NONE, Phase.WAITING),),
    (Phase.REVERTED, Files.NONE_HELD_BACK): (Step(Effect.NONE, Phase.WATCHING),),
    (Phase.PAUSING, Verdict.WORKING): (Step(Effect.NONE, Phase.WAITING),),  # It may still run with the old files.
    (Phase.PAUSING, Verdict.BROKEN): (Step(Effect.ACT, Phase.WATCHING, when_due=True),),
    (Phase.PAUSING, Files.REPLACED): (Step(Effect.NONE, Phase.WAITING),),
}
