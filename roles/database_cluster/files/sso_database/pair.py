"""Decides what one of two members may do without the other: acknowledge writes alone, and be promoted alone.

Pacemaker keeps a value for each member, in memory. A member that was away, or cut off and fenced, comes back without its value.
  yes      It has every acknowledged write. Only a primary sets this: for itself, and for a standby that must confirm every write.
  alone    It has every acknowledged write, and the other member lacks some. A settings file of PostgreSQL on its disk records this too.
  unknown  It has stopped or was started again, and no primary has set another value since.

The order of the steps protects the writes. A primary continues alone only after it has taken the value `yes` from the other member, and has
recorded `alone` on its own disk. The other member's value is `unknown` before its PostgreSQL starts again. When the other member is back,
the primary first lets each write wait for that member again, and only then sets its value to `yes`. If a step is interrupted, a member may
be promoted too late, but never if it lacks an acknowledged write.
"""

import contextlib
import fcntl
import syslog
from collections.abc import Callable, Iterator, Mapping
from xml.etree import ElementTree

from .election import Plan, State, plan_promotion
from .errors import Refusal, Timeout, TooFew
from .members import Members
from .pacemaker import INSTANCES, Pacemaker
from .system import remove_durably, wait_until, write_durably

ATTRIBUTE = "sso-database-current"
YES, ALONE, UNKNOWN = "yes", "alone", "unknown"
TIMEOUT = 10.0  # seconds to wait for a change to take effect
ALONE_TEXT = """# The other member has stopped, so writes do not wait for it. When it has caught up, the agent removes this file.
synchronous_standby_names = ''
"""


def plan_pair_promotion(candidate: str, answers: Mapping[str, State], *, other: str, mine: str, theirs: str, again: bool) -> Plan:
    """`mine` and `theirs` are the values of the two members. `again`: the candidate was the primary until now. Raises Refusal."""
    if theirs == ALONE and other in answers and not again:
        raise Refusal(f"{other} has acknowledged writes that are not here, and is to be promoted")
    if mine == ALONE:
        # What only the other member has was never acknowledged, even if it is on a later timeline.
        answers = {name: state for name, state in answers.items() if name == candidate or state.is_primary}
    is_complete = again or mine in (YES, ALONE)
    if not is_complete and other not in answers:
        raise TooFew(f"{other} may have acknowledged writes that are not here: this member was away, and is promoted when {other} is back")
    return plan_promotion(candidate, answers, needed=1 if is_complete else 2)


def next_step(*, is_alone: bool, theirs: str, streams: bool, has_stopped: bool) -> str:
    """The next step of a primary: continue alone, take the other member back, or nothing."""
    if has_stopped:
        return "nothing" if is_alone else "go alone"
    return "take back" if streams and (is_alone or theirs != YES) else "nothing"


def has_stopped(cluster: ElementTree.Element, other: str, *, streams: bool) -> bool:
    """Whether Pacemaker, with a quorum, has found that the other member's PostgreSQL is stopped, or that its host was fenced or shut down."""
    coordinator, node = cluster.find("./summary/current_dc"), cluster.find(f"./nodes/node[@name='{other}']")
    if coordinator is None or coordinator.get("with_quorum") != "true" or node is None:
        return False
    if node.get("online") == "false":
        return node.get("unclean") == "false"
    # Right after `crm_resource --cleanup`, Pacemaker does not list running instances. So check `streams` too.
    return not streams and all(instance.get("name") != other for instance in cluster.iterfind(f"{INSTANCES}[@active='true']/node"))


class Pair:
    """This member, and how it gets information about the other."""

    def __init__(self, members: Members, pacemaker: Pacemaker) -> None:
        self.name, self.postgres, self.pacemaker = members.name, members.postgres, pacemaker
        # The name is empty while the other member is being replaced.
        [self.other] = [name for name in members.addresses if name != self.name] or [""]

    @contextlib.contextmanager
    def locked(self, *, waits: bool = True) -> Iterator[None]:
        """Hold this lock for every change. Raises BlockingIOError if it must not wait."""
        with (self.postgres.sockets / "sso-database-pair.lock").open("w") as file:
            fcntl.flock(file, fcntl.LOCK_EX | (0 if waits else fcntl.LOCK_NB))
            yield

    def get_value(self, member: str) -> str:
        return self.pacemaker.attribute(ATTRIBUTE, member) if member else ""

    def set_value(self, member: str, value: str) -> None:
        """Set the value of a member, and wait until Pacemaker has it."""
        if self.get_value(member) != value:
            self.pacemaker.set_private_attribute(ATTRIBUTE, member, value)
            self.wait_for(lambda: self.get_value(member) == value, f"Pacemaker did not take over that {member} is {value}")
            syslog.syslog(f"{member}: {value}")

    def wait_for(self, condition: Callable[[], bool], error_message: str) -> None:
        if not wait_until(condition, TIMEOUT):
            raise Timeout(error_message)

    def is_alone(self) -> bool:
        return self.postgres.settings_file("alone").exists()

    def store_alone(self, *, alone: bool) -> None:
        """Store on this disk whether the other member lacks writes."""
        if alone:
            write_durably(self.postgres.settings_file("alone"), ALONE_TEXT)
        else:
            remove_durably(self.postgres.settings_file("alone"))

    def before_start(self) -> None:
        """It is not known which writes this member has."""
        self.set_value(self.name, ALONE if self.is_alone() else UNKNOWN)

    def plan_promotion(self, answers: Mapping[str, State], *, again: bool) -> Plan:
        return plan_pair_promotion(self.name, answers, other=self.other, mine=self.get_value(self.name), theirs=self.get_value(self.other), again=again)

    def before_promotion(self, *, other_takes_part: bool) -> None:
        if other_takes_part:
            self.set_value(self.name, ALONE if self.is_alone() else YES)
        else:
            self.go_alone()

    def go_alone(self) -> None:
        """Stop waiting for the other member."""
        if self.other and self.get_value(self.other) == YES:
            self.set_value(self.other, UNKNOWN)
        self.set_value(self.name, ALONE)
        self.store_alone(alone=True)
        # If the other host has lost power, its connection is still open here, and the host would count as connected. So close it.
        self.postgres.query("SELECT pg_reload_conf()", f"SELECT pg_terminate_backend(pid) FROM pg_stat_replication WHERE application_name = '{self.other}'")

    def take_back(self) -> None:
        """Take back the other member, which has almost caught up. Set it to `yes` only after each write waits for it again."""
        query = self.postgres.query
        self.store_alone(alone=False)
        query("SELECT pg_reload_conf()")
        self.wait_for(lambda: query("SHOW synchronous_standby_names") != "", "PostgreSQL did not read its settings")
        # PostgreSQL's checkpointer tells all sessions whether writes wait for the other member. It reads its settings before a checkpoint.
        # So after a checkpoint, every session uses the new settings.
        query("CHECKPOINT", limit=300)
        self.set_value(self.name, YES)
        end = query("SELECT pg_current_wal_flush_lsn()")
        caught_up_query = (
            f"SELECT EXISTS (SELECT FROM pg_stat_replication WHERE application_name = '{self.other}' AND state = 'streaming'"
            f" AND sync_state <> 'async' AND flush_lsn >= '{end}')"
        )
        self.wait_for(lambda: query(caught_up_query) == "t", f"{self.other} did not receive all within {TIMEOUT:g} s")
        self.set_value(self.other, YES)

    def check_standby(self) -> None:
        """If this member is the primary, check the other one, and take the next step."""
        streams = self.postgres.query(
            "SELECT CASE WHEN NOT pg_is_in_recovery() THEN EXISTS (SELECT FROM pg_stat_replication WHERE state = 'streaming'"
            f" AND application_name = '{self.other}' AND pg_current_wal_flush_lsn() - flush_lsn < 16777216) END"
        )
        if streams == "":
            return
        stopped = False
        if not self.is_alone() and (streams == "f" or self.other not in self.pacemaker.online()):
            stopped = not self.other or has_stopped(self.pacemaker.status(), self.other, streams=streams == "t")
        step = next_step(is_alone=self.is_alone(), theirs=self.get_value(self.other), streams=streams == "t", has_stopped=stopped)
        if step == "go alone":
            self.go_alone()
        elif step == "take back":
            self.take_back()
        elif self.get_value(self.name) == "":
            self.set_value(self.name, ALONE if self.is_alone() else YES)
