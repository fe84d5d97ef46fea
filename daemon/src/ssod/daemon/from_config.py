"""Reads three things from the configuration: whether a cluster chooses the master, which lines of the audit log are copied to the
journal, and when a standby takes over.
"""

from __future__ import annotations

from ssod.audit.journald import JournalCopy
from ssod.audit.writer import Copy, no_copy
from ssod.config import AuditConfig, MasterConfig
from ssod.core.ha.takeover import Promotion
from ssod.node.mandate import ClusterMandate, OperatorMandate
from ssod.system.clock import SystemClock


def mandate_of(config: MasterConfig) -> OperatorMandate | ClusterMandate:
    return ClusterMandate(config.mandate_file) if config.managed_by == "cluster" else OperatorMandate()


def promotion_of(config: MasterConfig) -> Promotion:
    return Promotion(config.promotion == "automatic", config.takeover_after, config.takeover_rank)


def audit_copy(config: AuditConfig, clock: SystemClock) -> Copy:
    if config.journal == "nothing":
        return no_copy
    return JournalCopy(everything=config.journal == "everything", monotonic=clock.monotonic)
