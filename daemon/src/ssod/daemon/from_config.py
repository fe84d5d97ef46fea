"""Reads three things from the configuration: whether a cluster chooses the master, which lines of the audit log are copied to the
journal, and when a standby takes over.
"""

from __future__ import annotations

from ssod.audit.journald import JournalMirror
from ssod.audit.writer import Mirror, no_mirror
from ssod.config import AuditConfig, MasterConfig, ServerConfig
from ssod.core.ha.takeover import PromotionPolicy
from ssod.node.mandate import ClusterMandate, OperatorMandate
from ssod.node.state import NodeSettings
from ssod.system.clock import SystemClock


def create_node_settings(server: ServerConfig, master: MasterConfig) -> NodeSettings:
    return NodeSettings(
        ClusterMandate(master.mandate_file) if master.managed_by == "cluster" else OperatorMandate(),
        server.may_become_master,
        master.encrypt_while_detached == "allow",
        PromotionPolicy(master.promotion == "automatic", master.takeover_after, master.takeover_rank),
    )


def create_audit_mirror(config: AuditConfig, clock: SystemClock) -> Mirror:
    if config.journal == "nothing":
        return no_mirror
    return JournalMirror(everything=config.journal == "everything", monotonic=clock.monotonic)
