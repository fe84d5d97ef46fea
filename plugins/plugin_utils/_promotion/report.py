# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Makes the report at the end of a promotion, and decides whether the run fails."""

import dataclasses
import os
import time
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._master.restore import describe_missing
from ansible_collections.holdfast.sso.plugins.plugin_utils._master.step_table import Step, describe_selftest, format_steps
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.servers import server_states
from ansible_collections.holdfast.sso.plugins.plugin_utils._promotion.plan import PromotionPlan
from ansible_collections.holdfast.sso.plugins.plugin_utils._promotion.steps import cut_off_errors, overruled_errors

Fields = t.Mapping[str, t.Any]
WOULD_BE_DONE = "would be done"


@dataclasses.dataclass(frozen=True)
class Promotion:
    """A promotion that has ended. `variables` are those of the new master, and `servers` is the group sso_servers.

    `began` and `ended` are in seconds since 1970. The fields after `backup` are the results of the steps. The result of
    a step that has not run is empty, or says that it was skipped.
    """

    variables: Fields
    environment: str
    servers: t.Sequence[str]
    plan: PromotionPlan
    began: float
    ended: float
    check_mode: bool
    has_named_backup: bool
    backup: Fields
    restore: Fields
    step_down: Fields
    activation: Fields
    distribution: Fields
    selftest: Fields
    master_state: Fields

    @property
    def host(self) -> str:
        return self.plan.host


def make_report(run: Promotion) -> dict[str, t.Any]:
    """The `text` of the report. If there are `errors`, the run fails with them and their `heading`."""
    if errors := overruled_errors(host=run.host, info=run.selftest):
        return {"text": _format_servers(run), "heading": f"{run.host} was the master only for a moment", "errors": errors}
    parts = [f"{_describe_outcome(run)}\n{_describe_time(run)}", format_steps(_list_steps(run)), _format_servers(run), "\n".join(_list_advice(run))]
    text = "\n\n".join(filter(None, parts))
    if errors := _server_errors(run):
        heading = f"{run.host} is the master, but these servers do not encrypt and decrypt. See `systemctl status ssod` there"
        return {"text": text, "heading": heading, "errors": errors}
    return {"text": text, "heading": f"{run.host} is the master, but the backup has not helped", "errors": _missing_secret_errors(run)}


def _server_errors(run: Promotion) -> list[str]:
    if run.check_mode:
        return []
    own = [] if "server" in run.selftest else [f"{run.host}: {run.selftest['msg']}"]
    return [*own, *server_states(run.plan.info, run.selftest)["unproved"], *cut_off_errors(plan=run.plan, info=run.selftest)]


def _missing_secret_errors(run: Promotion) -> list[str]:
    missing = (run.selftest.get("rollback") or {}).get("missing_key_ids")
    if not (missing and run.has_named_backup):
        return []
    return [
        f"{run.host} is the master, but still lacks the master secret {', '.join(missing)}. See the report above, and run this again with a"
        " backup that has it (docs/runbooks/rolled-back.md)"
    ]


def _describe_outcome(run: Promotion) -> str:
    plan = run.plan
    old_master = plan.old_master or "nobody"
    if plan.is_done:
        return f"{run.host} is the master of {run.environment} already (epoch {plan.epoch}): {_describe_repair(run)}"
    if run.check_mode:
        return f"{run.host} would become the master of {run.environment} (now: {old_master}, epoch {plan.epoch})"
    return f"{run.host} is the master of {run.environment} (before: {old_master}, epoch {plan.epoch} -> {run.activation['master']['epoch']})"


def _describe_repair(run: Promotion) -> str:
    """What the run has done for a server that was the master already."""
    if run.plan.becomes_standby:
        return "it lacked the enrolment of a standby"
    if run.plan.missing_key_ids:
        return "it lacked a master secret"
    if not run.activation.get("changed"):
        return "there was nothing to do"
    return "the database would be repaired" if run.check_mode else "the database was repaired"


def _describe_time(run: Promotion) -> str:
    environment = run.selftest.get("environment")
    key_id = environment["current_key_id"] if environment else run.plan.key_id
    return f"key id {key_id or 'none'}, in {run.ended - run.began:.1f} s, {time.strftime('%Y-%m-%dT%H:%M:%SZ', time.gmtime(run.ended))}"


def _list_steps(run: Promotion) -> t.Iterator[Step]:
    plan = run.plan
    yield f"checked {run.host}", "it is the master already" if plan.is_done else "it can be the master"
    yield from _list_preparations(run)
    if not plan.is_done:
        result = WOULD_BE_DONE if run.check_mode else f"epoch {run.activation['master']['epoch']}"
        if plan.is_cluster:
            yield f"the cluster moved {plan.resource}", result
        else:
            yield f"stepped down {plan.old_master or 'nobody'}", _describe_step_down(run)
            yield f"made {run.host} the master", result
    yield "told the other servers", _describe_distribution(run)
    yield describe_selftest(run.selftest, info=run.plan.info, check_mode=run.check_mode)


def _list_preparations(run: Promotion) -> t.Iterator[Step]:
    plan, backup = run.plan, os.path.basename(run.backup.get("file", ""))
    if plan.becomes_standby:
        source = backup if plan.needs_restore else "its sealed copy"
        result = f"with the keyring from {plan.old_master if plan.has_working_master else source}"
        yield f"made {run.host} a standby", f"{WOULD_BE_DONE}, {result}" if run.check_mode else result
    if plan.restores_backup and not plan.needs_restore:
        result = describe_missing(key_ids=plan.missing_key_ids, backup=run.backup, result=run.restore, check_mode=run.check_mode)
        yield "restored the missing secrets", result
    if plan.restores_backup and plan.needs_restore:
        yield f"restored {backup}", WOULD_BE_DONE if run.check_mode else run.restore["restored"]["current_key_id"]


def _describe_step_down(run: Promotion) -> str:
    if not run.plan.old_master:
        return "there was no master"
    if not run.plan.steps_down:
        return "it does not act; the new epoch overrules it"
    if run.check_mode:
        return WOULD_BE_DONE
    if "master" in run.step_down:
        return "done"
    return f"{'it refused' if 'problem' in run.step_down else 'no answer in time'}; the new epoch overrules it"


def _describe_distribution(run: Promotion) -> str:
    if run.check_mode:
        return WOULD_BE_DONE
    if not (found := run.distribution.get("distribution")):
        return str(run.distribution.get("msg", "there is no master secret"))
    holders = sum(each["key_id"] == found["key_id"] for each in found["servers"])
    is_left_out = run.plan.other_master in {each["name"] for each in run.plan.info["servers"]} - {each["name"] for each in found["servers"]}
    return f"{holders} of {len(found['servers'])} hold the same key id" + (f", not counting {run.plan.other_master}" if is_left_out else "")


def _format_servers(run: Promotion) -> str:
    row = "{!s:16} {!s:10} {!s:9} {!s:>5}  {:8}  {}".format
    states = server_states(run.plan.info, run.selftest)["servers"]
    lines = [row("server", "state", "master", "epoch", "key id", "encrypts and decrypts")]
    for each in states:
        if each["answers"]:
            result = {None: "not tried", True: "yes", False: f"NO: {each['problem']}"}[each["proved"]]
            lines.append(row(each["name"], each["state"], each["mastership"], each["epoch"], (each["key_id"] or "-")[:8], result))
        else:
            lines.append(f"{each['name']:16} NO ANSWER: {each['problem']}")
    if states:  # without an answer, nobody knows which servers are enrolled
        lines += [f"{name:16} not enrolled: run site.yml" for name in sorted(set(run.servers) - {each["name"] for each in states})]
    return "\n".join(lines)


def _list_advice(run: Promotion) -> t.Iterator[str]:
    """What remains to do after a restore of the database, and for a server that was a plain one."""
    copy, rights = (run.selftest.get(part) or {} for part in ("local_copy", "rights"))
    if copy.get("newer_rows") or copy.get("awaits_decision") or rights.get("put_back"):
        yield "DATABASE HAS LOST changes of values or rights: see docs/runbooks/rolled-back.md"
    if not run.plan.was_plain:
        return
    sealing = f", sealed with {run.selftest['server']['sealing']['key']}" if "server" in run.selftest else ""
    yield f"{run.host} {'would store' if run.check_mode else 'now stores'} the keyring on its disk{sealing}: protect it like a standby"
    snapshot_key = run.master_state.get("snapshot_key") or {}
    if snapshot_key.get("wanted") and not snapshot_key["backup"]:
        yield f"NO SNAPSHOTS until site.yml has given {run.host} their key. A folder or an inventory that may be old makes none"
    if problem := run.variables.get("_sso_places_problem"):
        yield f"THE PLACES FOR SNAPSHOTS ARE NOT READY: {problem}"
    if run.plan.is_listed:
        yield "next: run site.yml"
    elif "sso_may_become_master" in run.variables:
        yield f"next: remove the line `sso_may_become_master: false` of {run.host} from the inventory, and run site.yml"
    else:
        yield f"next: in the inventory, move the line of {run.host} from group sso_servers to sso_standbys, and run site.yml"
