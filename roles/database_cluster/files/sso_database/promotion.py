"""The steps of a promotion, in the order that protects the writes. The power may fail after each of them."""

import syslog
import time
from dataclasses import dataclass

from .election import Plan, majority, plan_promotion
from .errors import Refusal, TooFew
from .members import Members
from .pacemaker import Pacemaker
from .pair import Pair


@dataclass(frozen=True)
class Candidate:
    """This member. Pacemaker has stopped or fenced the old primary. `pair` is there if the cluster has two members."""

    members: Members
    pacemaker: Pacemaker
    pair: Pair | None

    def plan(self, *, patience: float, again: bool = False) -> Plan:
        """Hold an election. Wait up to `patience` seconds for members that are starting. `again`: this member was the primary until now."""
        deadline = time.monotonic() + patience
        while True:
            answers = self.members.survey(self.pacemaker.online())
            try:
                if self.pair:
                    return self.pair.plan_promotion(answers, again=again)
                return plan_promotion(self.members.name, answers, majority(self.members.size))
            except TooFew:
                if time.monotonic() >= deadline:
                    raise
            time.sleep(0.1)  # between two surveys

    def promote(self, plan: Plan) -> None:
        members = self.members
        if plan.source:
            members.catch_up(plan.source)
            syslog.syslog(f"received from {plan.source} what it had and this member had not")
        reserved = members.reserve(plan.voters, plan.timeline)
        if members.name not in reserved or len(reserved) < plan.needed:
            failed = ", ".join(sorted(set(plan.voters) - set(reserved)))
            raise Refusal(f"{failed} could not reserve the timeline {plan.timeline}: see the log of PostgreSQL there")
        if self.pair:
            with self.pair.locked():
                self.pair.before_promotion(other_takes_part=len(reserved) > 1)
        members.postgres.promote(members.read_state(members.name).timeline, plan.timeline)
        members.forget_reservations(plan.timeline)
        syslog.syslog(f"promoted to the timeline {plan.timeline}, which {' and '.join(sorted(reserved))} had reserved")
