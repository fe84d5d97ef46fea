# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""The decisions and the messages of the role password. No message contains a value."""

import base64
import errno
import json
import re
import sys
import typing as t
from urllib.parse import quote

import yaml
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin import records
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.ca import has_dns_name

Result = t.Mapping[str, t.Any]

# In the result of a loop, the host that was asked.
HOST = "_sso_password_host"
# A target may quote only a part of a value. So hide every run of this many of its characters.
MIN_HIDDEN_RUN = 6
MAX_MESSAGE_LENGTH = 2000
LOCKED_OUT_STATES = ("failed", "reverted", "unit-failed")
# What ssoctl says on a host without deliveries.
NO_DELIVERIES = "this host has no deliveries"


def variable_errors(*, entry: str, files: t.Mapping[str, str], generate: t.Sequence[t.Any], accounts: t.Sequence[str], servers: t.Sequence[str]) -> list[str]:
    """`files` has the path in each variable that names a file of tasks."""
    errors = [] if servers else ["the inventory has no host in the group sso_servers: add the inventory of Holdfast with a second -i"]
    if not re.fullmatch(r"[^/\s]+/[^/\s]+", entry):
        errors.append("sso_entry names no configuration: add -e sso_entry=APPLICATION/NAME")
    errors += [error for variable, path in files.items() if (error := _task_file_error(variable, path))]
    if not generate:
        errors.append("sso_generate is empty: name the field with the password")
    if accounts and not len(accounts) == len(set(accounts)) == 2:
        errors.append("sso_accounts must name two different accounts")
    return errors


def _task_file_error(variable: str, path: str) -> str | None:
    """An empty test would pass, so a value that the target does not have would become current."""
    if not path:
        return f"{variable} is not set: name a file of tasks, such as those in samples/change_password"
    try:
        with open(path, "rb") as file:
            tasks = yaml.compose(file, Loader=yaml.SafeLoader)
    except OSError as error:
        return f"{variable}: {path} cannot be read: {error.strerror}"
    except yaml.YAMLError as error:
        mark = getattr(error, "problem_mark", None)
        return f"{variable}: {path} is not valid YAML" + (f", near line {mark.line + 1}" if mark else "")
    if isinstance(tasks, yaml.ScalarNode) and tasks.value.startswith("$ANSIBLE_VAULT;"):
        return None
    if not isinstance(tasks, yaml.SequenceNode) or not tasks.value or not all(isinstance(each, yaml.MappingNode) for each in tasks.value):
        return f"{variable}: {path} is not a list of tasks"
    is_playbook = any(key.value == "hosts" for task in tasks.value for key, _value in task.value)
    return f"{variable}: {path} is a playbook: keep only its tasks, and name its host in sso_target" if is_playbook else None


def server_problem(*, result: Result) -> str:
    """Why the server of this result of server_info cannot make the change. Empty if it can."""
    server = result.get("server")
    if server is None:
        return " ".join(str(result.get("msg") or "it does not answer").split())
    return "" if result["database"]["reachable"] and server["can_encrypt"] else server["sentence"]


def server_errors(*, results: t.Sequence[Result]) -> list[str]:
    """The last result is that of the chosen server."""
    problems = {each[HOST]: server_problem(result=each) for each in results}
    return [f"{name}: {problem}" for name, problem in problems.items()] if all(problems.values()) else []


def find_readers(*, groups: t.Mapping[str, t.Sequence[str]], readers: t.Sequence[str], recorded: records.Records) -> dict[str, list[str]]:
    """Sorts the certificates that may read the application. The run asks the `hosts` of the inventory, and cannot ask the `absent` ones.

    Only those that issue_certificate.yml is known to have issued count as `programs`. Any other one may be a host's.
    """
    names = dict.fromkeys(each.partition(":")[2].lower() for each in readers if each.startswith("certificate:") and "*" not in each)
    hosts = [name for name in groups["all"] if name.lower() in names]
    others = [name for name in names if name not in map(str.lower, hosts)]
    of_hosts, of_programs = records.list_certificates(recorded, records.HOST), records.list_programs(recorded)
    programs = [name for name in others if name in of_programs and not any(has_dns_name(each, name) for each in of_hosts)]
    return {"hosts": hosts, "absent": [name for name in others if name not in programs], "programs": programs}


def judge_readers(
    *, readers: t.Mapping[str, t.Sequence[str]], has_accounts: bool, accepted: t.Sequence[str], units: t.Sequence[str] = (), is_pending: bool = False
) -> dict[str, list[str]]:
    """The `errors` and `warnings` about the readers that the run cannot ask: certificates from `find_readers`, and `units` with a grant."""
    refused = [name for name in readers["absent"] if has_accounts and name not in map(str.lower, accepted)]
    unchecked = [name for name in (*readers["absent"], *readers["programs"]) if name not in refused]
    errors = [f"{name} may read the value and use the other account, but is neither in this inventory nor a known program" for name in refused]
    # With one account and a pending value, the target may have changed already. Then nothing may delay the end of the change.
    refused_units = [unit for unit in units if (has_accounts or not is_pending) and unit not in accepted]
    option = f"-e sso_unchecked_hosts={','.join([*accepted, *refused, *refused_units])}"
    if refused:
        errors.append(f"Next: add its inventory with -i, or take its right away. If it has no such delivery, add {option}")
    errors += [f"{unit} loads the value through a grant, and keeps the old one until it restarts" for unit in refused_units]
    if refused_units and has_accounts:
        errors.append(f"Next: restart each such unit on every server where it has run since before the last change. Then add {option}")
    elif refused_units:
        errors.append(f"Next: add {option}, and restart each such unit on every server right after the run")
    warnings = [f"these certificates may read the value, and this run cannot check whether they follow the change: {', '.join(unchecked)}"] if unchecked else []
    if units and not has_accounts:
        warnings.append(f"right after this run, restart these units, which cannot log in with their old password: {', '.join(units)}")
    return {"errors": errors, "warnings": warnings}


def _has_no_deliveries(result: Result) -> bool:
    """A host of the inventory may not be a client yet."""
    return NO_DELIVERIES in str(result.get("stderr", "")) or (result.get("rc") == errno.ENOENT and not result.get("stderr"))


def delivery_problem(*, result: Result, entry: str, version: int) -> str:
    """Why the host of this result of `ssoctl deliver status --json` may still use the previous account. Empty if it does not."""
    if (status := _read_status(result)) is None:
        return "" if _has_no_deliveries(result) else _describe_silence(result)
    return "; ".join(
        f"{each['name']} is {each['state']} at version {each['versions'].get(entry, 0)}" + (f" ({each['detail']})" if each["detail"] else "")
        for each in _find_unfinished(status, entry, version)
    )


def delivery_errors(*, results: t.Sequence[Result], entry: str, version: int, accepted: t.Sequence[str] = ()) -> list[str]:
    """A host that is `accepted` need not answer."""
    counted = [each for each in results if _read_status(each) or each[HOST].lower() not in map(str.lower, accepted)]
    problems = {each[HOST]: delivery_problem(result=each, entry=entry, version=version) for each in counted}
    errors = [f"{name} may still use the other account: {problem}" for name, problem in problems.items() if problem]
    advice = "Next: run this again when `holdfast.sso.status` shows them as current. To go on without a silent host, add -e sso_unchecked_hosts=HOST"
    return errors and [*errors, advice]


def judge_fit(*, results: t.Sequence[Result], entry: str) -> dict[str, list[str]]:
    """The `errors` and `warnings` from the results of `ssoctl deliver check --pending`. Its exit code 1 is a refusal."""
    errors, warnings = [], []
    for each in results:
        host, lines = each[HOST], str(each.get("stderr") or "").splitlines()
        if each.get("rc") == 1 and (refusals := [f"{host}: {line[4:]}" for line in lines if line.startswith("  - ")]):
            errors += refusals
        elif each.get("rc") != 0 and not _has_no_deliveries(each):
            warnings.append(f"{host} cannot say whether the new value of {entry} fits into its deliveries: {_describe_silence(each)}")
    advice = "Next: correct the template, deliver it, and run this with -e sso_resume=true. To discard the value, also add -e sso_discard=true"
    return {"errors": errors and [*errors, advice], "warnings": warnings}


def _describe_silence(result: Result) -> str:
    return " ".join(str(result.get("stderr") or result.get("msg") or "it does not answer").split())


def _read_status(result: Result) -> dict[str, t.Any] | None:
    try:
        return dict(json.loads(result.get("stdout", "")))
    except ValueError:
        return None


def _find_unfinished(status: Result, entry: str, version: int) -> list[Result]:
    uses_entry = (each for each in status["deliveries"] if entry in each["versions"] or entry in each.get("newest", ()))
    return [each for each in uses_entry if each["state"] != "current" or each["versions"].get(entry, 0) < version]


def has_delivered(*, result: Result, entry: str, version: int) -> bool:
    """Whether it is useless to ask this host again."""
    status = _read_status(result)
    return status is None or not status["is_running"] or not _find_unfinished(status, entry, version)


def judge_deliveries(*, results: t.Sequence[Result], entry: str, version: int) -> dict[str, list[str]]:
    """The `errors` and `warnings` from the last results of `ssoctl deliver status --json` after a change."""
    errors: list[str] = []
    warnings: list[str] = []
    for result in results:
        host, status = result[HOST], _read_status(result)
        if status is None and not _has_no_deliveries(result):
            warnings.append(f"{host} was not seen to get the new value of {entry}: {_describe_silence(result)}")
        for each in _find_unfinished(status, entry, version) if status else ():
            line = f"{host}: {each['name']} is {each['state']}" + (f" ({each['detail']})" if each["detail"] else "")
            (errors if each["state"] in LOCKED_OUT_STATES or each.get("units_down") or not (status and status["is_running"]) else warnings).append(line)
    return {"errors": errors and [*errors, "Next: docs/runbooks/delivery-failed.md. Do not roll the value back: the target has it"], "warnings": warnings}


def stopped_service_errors(*, results: t.Sequence[Result], entry: str, accepted: t.Sequence[str]) -> list[str]:
    """From the results of `ssoctl deliver status --json` before a change."""
    statuses = {each[HOST]: _read_status(each) for each in results}
    errors = [
        f"{host} would keep the old value, because its service holdfast-deliver is stopped"
        for host, status in statuses.items()
        if status and not status["is_running"] and host.lower() not in map(str.lower, accepted) and _find_unfinished(status, entry, sys.maxsize)
    ]
    return errors and [*errors, "Next: start the service, or add -e sso_unchecked_hosts=HOST. Then run this with -e sso_resume=true"]


def list_stuck_deliveries(*, results: t.Sequence[Result], entry: str, version: int) -> list[str]:
    """Warnings from the results of `ssoctl deliver status --json` before a change."""
    return [f"already before this change, {line}" for line in judge_deliveries(results=results, entry=entry, version=version)["errors"][:-1]]


def hide_values(text: str, values: t.Iterable[str]) -> str:
    forms = {
        form
        for value in values
        for form in (value, json.dumps(value)[1:-1], quote(value, safe=""), base64.b64encode(value.encode()).decode(), value.encode().hex())
        if form
    }
    hidden: set[int] = set()
    for form in forms:
        length = min(len(form), MIN_HIDDEN_RUN)
        hidden.update(*(range(start, start + length) for start in range(len(text) - length + 1) if text[start : start + length] in form))
    return re.sub("\0+", "********", "".join("\0" if index in hidden else character for index, character in enumerate(text)))


def describe_failure(*, task: str, result: Result, hidden: t.Iterable[str]) -> str:
    """What a user's task has reported. Its command and its standard output are left out."""
    failed: list[Result] = [each for each in result.get("results") or () if isinstance(each, dict) and each.get("failed")] or [result]
    parts = dict.fromkeys(str(each[name]) for each in failed for name in ("msg", "stderr") if each.get(name))
    return " ".join(hide_values(f"'{task}' failed: {' '.join(parts)}"[:MAX_MESSAGE_LENGTH], hidden).split())


def failure_reasons(*, entry: str, errors: t.Mapping[str, str], discard: bool) -> list[str]:
    """`errors` has a text for each attempt that was made, which is empty if it has passed. `old` is the last test of the current value."""
    reasons = [f"{label}: {errors[name]}" for name, label in (("apply", "sso_apply"), ("new", "sso_test with the new value")) if errors.get(name)]
    if not errors["old"]:
        return [
            *reasons,
            f"The old value of {entry} still logs in, and stays current. The new one stays pending",
            "To try it again, run this with -e sso_resume=true. To discard it, also add -e sso_discard=true",
        ]
    return [
        *reasons,
        f"sso_test with the old value: {errors['old']}",
        f"The target may have the pending value of {entry}, so it is kept",
        f"Next: {'leave out sso_discard' if discard else 'correct the cause'}, and run this with -e sso_resume=true",
    ]
