"""Reads three things from the configuration: whether a cluster chooses the master, which lines of the audit log are copied to the
journal, and when a standby takes over.
"""

from __future__ import annotations

from ssod.audit.journald import JournalMirror
from ssod.audit.writer import Mirror, no_mirror
from ssod.config import AuditConfig, MasterConfig
from ssod.core.ha.takeover import PromotionPolicy
from ssod.node.mandate import ClusterMandate, OperatorMandate
from ssod.system.clock import SystemClock


def create_mandate(config: MasterConfig) -> OperatorMandate | ClusterMandate:
    return ClusterMandate(config.mandate_file) if config.managed_by == "cluster" else OperatorMandate()


def create_promotion(config: MasterConfig) -> PromotionPolicy:
    return PromotionPolicy(config.promotion == "automatic", config.takeover_after, config.takeover_rank)


def create_audit_mirror(config: AuditConfig, clock: SystemClock) -> Mirror:
    if config.journal == "nothing":
        return no_mirror
    return JournalMirror(everything=config.journal == "everything", monotonic=clock.monotonic)
