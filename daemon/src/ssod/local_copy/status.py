"""Says whether this server would work after a start without the database."""

from ssod.core.durations import format_timestamp
from ssod.local_copy.copy import LocalCopy
from ssod.node.state import Node
from ssod.schemas import local_copy as schemas

# While the database works, a copy that is older than this gets a warning (seconds).
OLD_COPY_SECONDS = 300.0


def describe_local_copy(node: Node, copy: LocalCopy) -> schemas.LocalCopy | None:
    """None if this server keeps no copy: it uses SQLite, or an administrator has turned the copy off."""
    if not copy.is_kept:
        return None
    problem, warning = copy.problem(), copy.disk_problem
    if problem is None and not copy.is_database_lost:
        problem = _restart_problem(node, copy)
        if copy.current_at is not None and node.clock.monotonic() - copy.current_at.monotonic > OLD_COPY_SECONDS:
            warning = warning or "it is not kept current"
    return schemas.LocalCopy(
        works=problem is None,
        problem=problem,
        warning=warning,
        configurations=copy.config_count,
        newer_rows=sum(node.rights.holds.values()),
        awaits_decision=node.rights.has_lost_changes,
        current_at=format_timestamp(copy.current_at.utc) if copy.current_at is not None else None,
        ends_at=format_timestamp(copy.ends_at),
    )


def _restart_problem(node: Node, copy: LocalCopy) -> str | None:
    if copy.header is None or copy.header.stamp is None:
        return "its local copy is not complete until it has a master secret with a verified backup, from the master"
    if node.settings.may_become_master and node.seal.key_id != node.key_id:
        return "its sealed copy lacks the current master secret"
    return None
