"""The actions of the resource agent ocf:holdfast:sso-database. An action that fails raises Failure."""

import contextlib
import subprocess
import sys
import syslog
import time
from collections.abc import Iterator
from dataclasses import dataclass

from .election import State
from .errors import Failure, NeedsNewCopy, Refusal, Timeout, TooFew
from .members import Members
from .pacemaker import Pacemaker, Score
from .pair import Pair
from .promotion import Candidate
from .rejoin import read_running_copy, rejoin, require_can_follow
from .settings import keep_needed
from .system import run

# Time limits, in seconds.
MONITOR_LIMIT = 12.0  # for a commit on the primary, or an answer of a standby
START_PATIENCE = 15
ELECTION_PATIENCE = 10.0
STANDING_PATIENCE = 2.0
MAX_SILENCE = 5.0  # until a standby that receives nothing from the primary counts as unfit
MAX_SILENCE_IN_A_PAIR = 45.0  # until it is stopped. A primary that hangs is noticed sooner


@dataclass(frozen=True)
class Transition:
    """What Pacemaker says about its present plan."""

    was_primary: bool  # this member was the primary when the plan was made
    will_stop: bool  # this member's instance is stopped next
    promotes_another: bool


@contextlib.contextmanager
def _logging_errors() -> Iterator[None]:
    """For a step whose failure is no failure of PostgreSQL, and so no reason to restart it."""
    try:
        yield
    except Failure as error:
        syslog.syslog(str(error))


class Agent:
    def __init__(self, members: Members, floating_address: str) -> None:
        self.members, self.postgres, self.floating_address = members, members.postgres, floating_address
        self.pacemaker = Pacemaker(members.name)
        self.pair = Pair(members, self.pacemaker) if members.size == 2 else None
        self.candidate = Candidate(members, self.pacemaker, self.pair)
        self._silence_file = self.postgres.sockets / "sso-database-silence"  # since when this standby has received nothing

    def start(self, transition: Transition) -> None:
        if not self.postgres.is_running():
            self._drop_forgotten_address()
            # Pacemaker promotes only after all starts have ended. The election waits for this member if it needs it.
            self._start_standby(1 if transition.promotes_another else START_PATIENCE, was_demoted=False)
        elif not self.postgres.is_standby():
            raise Failure("PostgreSQL already runs as a primary")

    def _start_standby(self, patience: int, *, was_demoted: bool) -> None:
        is_full = self.postgres.is_disk_full()
        if is_full:
            self._set_score(Score.FULL_DISK)
        self._silence_file.unlink(missing_ok=True)
        self.postgres.settings_file("source").unlink(missing_ok=True)  # left over from an interrupted promotion
        try:
            syslog.syslog(rejoin(self.members, self.pacemaker.online(), may_clone=False))
            keep_needed(self.postgres)
            if self.pair and not was_demoted:
                with self.pair.locked():
                    self.pair.before_start()
            self.postgres.start_standby(patience)
        except NeedsNewCopy as error:
            run("systemctl", "start", "--no-block", "sso-database-clone.service", limit=MONITOR_LIMIT, as_root=True)
            raise Failure(f"{error}; sso-database-clone.service makes a new one, and then has PostgreSQL started") from None
        except (Failure, OSError) as error:
            if is_full:
                raise Failure(f"the disk of {self.postgres.data} is full: {error}") from None
            raise

    def stop(self) -> None:
        self.postgres.stop()
        self._drop_forgotten_address()

    def demote(self, transition: Transition) -> None:
        if self.postgres.is_running() and not self.postgres.is_standby():
            self.postgres.stop()
            if not transition.will_stop:
                self._start_standby(START_PATIENCE, was_demoted=True)

    def promote(self, transition: Transition) -> None:
        try:
            self.candidate.promote(self.candidate.plan(patience=ELECTION_PATIENCE, again=transition.was_primary))
        except (Failure, OSError):
            self._set_score(Score.UNFIT, even_if_full=True)  # Pacemaker restarts this instance, and tries another member
            raise
        self._set_score(Score.FIT)

    def probe(self) -> None:
        """Pacemaker has found PostgreSQL running, and may have lost the scores. It would demote a primary without one."""
        if not self.postgres.is_standby():
            self._set_score(Score.FIT)

    def monitor_primary(self) -> None:
        try:
            with self._excusing_a_full_disk():
                self.postgres.probe(MONITOR_LIMIT)
        except Timeout:
            # Slow is not dead: a time limit may choose another member, but never gives up on the only one.
            is_replaceable = False
            with _logging_errors():
                is_replaceable = self.pacemaker.has_successor()
            if is_replaceable:
                self._set_score(Score.UNFIT, even_if_full=True)
                raise Failure(f"the primary could not commit within {MONITOR_LIMIT:g} s") from None
            syslog.syslog(f"the primary could not commit within {MONITOR_LIMIT:g} s, and stays because no standby could take over")
            return
        self._set_score(Score.FIT)
        if self.pair:  # this may take longer than a monitor
            quiet = subprocess.DEVNULL
            subprocess.Popen([sys.argv[0], "check-pair"], stdin=quiet, stdout=quiet, stderr=quiet, start_new_session=True, user=0, group=0)

    def monitor_standby(self) -> None:
        """If this fails, Pacemaker restarts the standby. The start repairs its copy, or says why it cannot."""
        state = None
        if not self.postgres.is_starting():
            with self._excusing_a_full_disk():
                state = self.members.read_state(self.members.name, MONITOR_LIMIT)
        self._drop_forgotten_address()
        if state and state.streams:
            self._silence_file.unlink(missing_ok=True)
            self._set_score(Score.FIT)
            if state.has_reservation:
                with _logging_errors():
                    self.members.forget_reservations(state.timeline)
        else:
            self._monitor_silent_standby(state)

    def _monitor_silent_standby(self, state: State | None) -> None:
        copy = read_running_copy(self.postgres, state)  # before the primary's position, so that it cannot be ahead of that
        primary = self.members.find_primary(self.pacemaker.online())
        if not primary:
            self._stand_for_election(patience=0)
        if not primary and not (self.pair and self.pacemaker.has_primary()):
            self._silence_file.unlink(missing_ok=True)
            return
        if not self._silence_file.exists():
            self._silence_file.write_text(str(time.monotonic()))
        silence, is_full = time.monotonic() - float(self._silence_file.read_text()), self.postgres.is_disk_full()
        if primary:
            # Right after a promotion, the address has not moved yet. A new score would delay that.
            if silence > MAX_SILENCE or is_full:
                self._set_score(Score.UNFIT)
            with self._excusing_a_full_disk():
                require_can_follow(self.postgres, copy, primary)
        if self.pair:  # the primary waits for this member with every write, until it has stopped
            if primary and is_full:
                raise Failure(f"the disk of {self.postgres.data} is full, and nothing is received from the primary")
            if silence > MAX_SILENCE_IN_A_PAIR:
                raise Failure(f"nothing was received from the primary for {silence:.0f} s")

    @contextlib.contextmanager
    def _excusing_a_full_disk(self) -> Iterator[None]:
        """A restart makes no room, and PostgreSQL may not start again. The score keeps the role away from this member."""
        try:
            yield
        except (Failure, OSError) as error:
            if isinstance(error, Timeout) or not self.postgres.is_disk_full():
                raise

    def notify(self, *, after_stop: bool) -> None:
        """Another instance, or this one, has started, stopped or been demoted."""
        if not self.postgres.is_running():
            return
        if self.postgres.is_standby():
            self._stand_for_election(STANDING_PATIENCE)
        elif self.pair and after_stop:
            with self.pair.locked():
                if not self.pair.is_alone():
                    self.pair.go_alone()

    def _stand_for_election(self, patience: float) -> None:
        """Without a primary, a member that could win an election gets a score. One that has a score is tried anyway."""
        with _logging_errors():
            if self.pacemaker.score() < Score.BEHIND:
                try:
                    self._set_score(Score.BEHIND if self.candidate.plan(patience=patience).source else Score.BEST)
                except TooFew:
                    self._set_score(Score.UNFIT)
                    raise
                except Refusal:
                    self._set_score(Score.UNFIT)

    def _set_score(self, score: Score, *, even_if_full: bool = False) -> None:
        """A member with a full disk is the last choice. If it is the primary, it stays only while no other member could write."""
        with _logging_errors():
            self.pacemaker.set_score(Score.FULL_DISK if not even_if_full and self.postgres.is_disk_full() else score)

    def _drop_forgotten_address(self) -> None:
        with _logging_errors():
            if self.floating_address and self.pacemaker.drop_forgotten_address(self.floating_address):
                syslog.syslog(f"dropped {self.floating_address}, which Pacemaker no longer counts as started here")
