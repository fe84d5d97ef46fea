"""Converts a state.json of release 0.3.0 or 0.4.0, so that a change that is open goes on."""

from typing import Any

Document = dict[str, Any]


def upgrade_state(old: Document, monotonic: float, wall: float) -> Document:
    for record in old["deliveries"].values():
        if record.get("reverted"):  # An upgrade must restart no unit, so there is no second try.
            newest = {"offer": record["rejected"], "copy": "", "versions": record["incoming"], "had_second_try": True}
            record["newest"] = newest | {"held_by": "unit", "reason": record["reverted"]}
    units = {}
    for unit, pending in old["pending"].items():
        watched = [unit, *old.get("parts", {}).get(unit, ()), *old.get("dependents", {}).get(unit, ())]
        replaced_at, has_run = pending.get("replaced_at") or monotonic, pending.get("can_revert") or pending.get("is_revert")
        watch = {"units": watched, "disabled_units": watched if has_run else [], "acted_at": replaced_at}
        watch |= {flag: pending.get(flag, False) for flag in ("had_process", "has_failed")}
        units[unit] = {"phase": _find_phase(pending), "watch": watch, "verb": pending["verb"], "replaced_at": replaced_at}
        units[unit]["act_at"] = monotonic + pending["due_at"] - wall
    return old | {"units": units}


def _find_phase(pending: Document) -> str:
    if pending.get("is_revert"):
        return "reverted" if pending["is_watching"] else "reverting"
    if pending.get("has_failed") and not (pending["can_revert"] or pending["problem"]):
        return "down" if pending["is_watching"] else "starting-once"
    return "watching" if pending.get("is_watching") else "waiting"
