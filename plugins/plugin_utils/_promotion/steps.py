# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Judges the results of the steps of a promotion. checks.py decides whether it may start."""

import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._promotion.plan import PromotionPlan

Fields = t.Mapping[str, t.Any]


def enrolment_errors(*, host: str, info: Fields, dry_run: Fields) -> list[str]:
    """Why the enrolment must not be signed as a standby's. Only a server with the keyring can tell a forged or removed one."""
    if not info["environment"]:
        return [f"{host} has lost the SSO database: run this again when it is back"]
    enrolment = next((each for each in info["servers"] if each["name"] == host), None)
    can_verify = info["server"]["key_id"]
    if info["server"]["removed"] or enrolment is None or (can_verify and not enrolment.get("signed")):
        return [
            f"{host} was removed, or its enrolment has no valid signature (docs/runbooks/rows-rejected.md). It stores the keyring now: promote"
            f" another server, then run remove_server.yml -e sso_removed_server={host} -e sso_rotate=yes"
        ]
    return [] if "master" in dry_run else [*(dry_run.get("conditions") or [dry_run["msg"]]), "repair that, and run this again"]


def expected_epoch(*, planned: int, step_down: Fields, info: Fields) -> int:
    """The epoch from which to activate. A later one counts only while it has no master, so a run never overrules another one."""
    if step_down.get("changed"):
        return int(step_down["master"]["epoch"])
    environment = info.get("environment") or {}
    return int(environment["epoch"] if environment and environment["master"] is None else planned)


def servers_to_wait_for(*, plan: PromotionPlan, step_down: Fields) -> list[str]:
    """The servers that must confirm the master secret, or [] for all.

    A lost master is left out. After a rollback, the activation may have changed the list of servers, so that of the plan is useless.
    """
    if plan.is_done or plan.is_cluster or "master" in step_down or plan.info.get("rollback"):
        return []
    return [each["name"] for each in plan.info["servers"] if each["name"] != plan.other_master]


def describe_failed_activation(*, plan: PromotionPlan, activation: Fields) -> str:
    """The heading above `activation_errors`."""
    if plan.is_done or plan.is_cluster:
        return f"{plan.host} was made the master, but it has not checked the database for a rollback"
    problem = activation.get("problem")
    is_refused = problem == "forbidden" or (problem == "activation-refused" and "nothing was changed" in activation["msg"])
    if is_refused and not (plan.needs_preparation or plan.steps_down):
        return "the promotion was refused, and nothing was changed"
    return f"{plan.host} does not act as the master"


def activation_errors(*, plan: PromotionPlan, activation: Fields, info: Fields) -> list[str]:
    """Why the activation has failed. `info` is the host's answer from afterwards."""
    host, environment = plan.host, info.get("environment") or {}
    has_changed = environment.get("epoch", plan.epoch) != plan.epoch
    if has_changed and environment["master"] not in (None, host):
        standby = f"{host} is a standby now, and stores the keyring. Move it to group sso_standbys, or let site.yml make it a plain server again"
        return [_describe_winner(environment), *([standby] if plan.becomes_standby else [])]
    errors = list(activation.get("conditions") or [activation["msg"]])
    if has_changed and environment["master"] is None:
        errors.append(f"no server is the master now: run this again, or go back with -e sso_new_master={plan.old_master or 'HOST'}")
    elif not environment and plan.steps_down:
        errors.append(f"{plan.old_master} may have stepped down, so that no server is the master: run this again when {host} and the database answer")
    return errors


def overruled_errors(*, host: str, info: Fields) -> list[str]:
    """Return an error if the host is no longer the master at the end of its promotion."""
    environment = info.get("environment") or {"master": host}
    if environment["master"] == host:
        return []
    return [_describe_winner(environment) if environment["master"] else "another run has just stepped it down: see status.yml"]


def cut_off_errors(*, plan: PromotionPlan, info: Fields) -> list[str]:
    """Return an error for each server that has reported since the promotion, but has no connection to the host.

    No run has tested the ports between plain servers.
    """
    if not plan.was_plain or not (info.get("everywhere") and info["environment"]):
        return []
    silent = {each["name"] for each in info["everywhere"]["servers"] if not each["answers"]} - {plan.old_master}
    return [
        f"{each['name']}: it runs, but does not reach {plan.host}. Open the port of ssod between them, or promote another server"
        for each in info["servers"]
        if each["name"] in silent and each["epoch"] == info["environment"]["epoch"] and each.get("standing") == "detached"
    ]


def _describe_winner(environment: Fields) -> str:
    return (
        f"{environment['master']} has just become the master (epoch {environment['epoch']}), through another run or a takeover. You need not"
        " promote another server: see status.yml"
    )
