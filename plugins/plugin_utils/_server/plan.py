# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides which task files of the role server have work on a host. It compares what the module host_state has found with what is wanted.

A step is the name of a task file. tasks/main.yml and tasks/install/main.yml of the role list the steps in their order.

A step depends on what is on the host, not on what this run has changed, so an interrupted run is completed.
"""

import dataclasses
import hashlib
import re
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._model.signers import can_sign

HostState = t.Mapping[str, t.Any]  # the result of the module host_state
Wanted = t.Mapping[str, str]  # a file or a directory, with its `dest`, `mode`, `owner` and `group`

# These have tasks that run once, on the first host. So if one host needs such a step, all hosts take it.
SHARED_STEPS = {"install/firewall", "configure/server_keys", "version/migrate", "version/refuse_migration", "run/restart", "run/confirm", "enrol/find_signer"}
# These do nothing if no server can be asked, as in a new environment.
SIGNER_STEPS = {"enrol/find_signer", "enrol/elsewhere"}
# These only write files. They need no SSO database, and leave a running ssod alone.
FILE_STEPS = {"configure/server_keys", "sealing/create_key", "sealing/token", "configure/snapshots", "configure/files"}
# The temporary ssod of a recovery needs only these.
SCRATCH_STEPS = {"install/packages", "install/venv", "version/switch"}


def platform_name(platform: t.Mapping[str, t.Any]) -> str:
    """Hosts with the same name, such as `3.13 x86_64`, get the same wheelhouse."""
    return f"{platform['python']} {platform['architecture']}"


@dataclasses.dataclass(frozen=True)
class Installation:
    """What a host has (`state`, from host_state), and what the installation of ssod needs there."""

    state: HostState
    wheelhouses: t.Mapping[str, t.Mapping[str, t.Any]]
    user: str
    operator: str
    administrators: str
    directories: t.Sequence[Wanted] = ()
    check_mode: bool = False
    is_scratch: bool = False
    manages_firewall: bool = False
    manages_selinux: bool = False


def install_plan(wanted: Installation) -> dict[str, t.Any]:
    """What a host needs before it can be configured."""
    host = wanted.state["host"]
    platform = host["platform"]
    wheels = wanted.wheelhouses[platform_name(platform)]
    is_installed = host["builds"].get(wheels["directory"]) == wheels["sha256"]
    # All servers refuse a removed server until it has a new key. Check mode makes no key.
    was_removed = (wanted.state.get("server") or {}).get("removed", False)
    is_new = host["rights_check"] == "new"
    is_predicting = wanted.check_mode and (not is_installed or is_new or was_removed)
    directories = [each for each in wanted.directories if not _has_permissions(host, each)]
    has_user = wanted.user in host["accounts"].get(wanted.user, ())  # in the group of the same name
    if wanted.check_mode and not has_user:
        directories = [each for each in directories if each["owner"] != wanted.user]  # Ansible would warn of the missing user
    steps = {
        "install/firewall": wanted.manages_firewall,
        "install/packages": platform["os"]["python_packages"] and platform["python"] not in platform["pythons"],
        "install/selinux": wanted.manages_selinux and platform["has_selinux"],
        "install/user": not has_user or wanted.administrators not in host["accounts"].get(wanted.operator, ()),
        "install/directories": directories,
        "install/venv": not is_installed,
        # No ssod runs yet that this could disturb, and the role pki needs the Python of this version.
        "version/switch": not host["current"],
        "install/predict": is_predicting,
    }
    return {
        "steps": [name for name, is_due in steps.items() if is_due and (name in SCRATCH_STEPS or not wanted.is_scratch)],
        "directories": directories,
        "wheels": wheels,
        "version_before": re.sub(r"-py[0-9.]+$", "", host["current"]),
        "is_current": host["current"] in ("", wheels["directory"]),
        "is_predicting": is_predicting,
        "is_new": is_new,
    }


@dataclasses.dataclass(frozen=True)
class Configuration:
    """What a host has (`state`, from host_state), and the wanted configuration. `only_files` leaves out each step that needs the database or starts ssod."""

    state: HostState
    installation: t.Mapping[str, t.Any]
    files: t.Sequence[Wanted]
    contents: t.Sequence[str]
    enrolment: t.Mapping[str, t.Any] | None
    sealing_provider: str
    sealing_files: t.Sequence[str]
    old_sealing_files: t.Sequence[str] = ()
    has_snapshot_work: bool = False
    lists_keys: bool = False
    keeps_certificate: bool = True
    is_added: bool = False
    check_mode: bool = False
    only_files: bool = False


def server_plan(wanted: Configuration) -> dict[str, t.Any]:
    """What a host needs to run ssod with the wanted version and configuration, and to be enrolled."""
    host, unit, is_current = wanted.state["host"], wanted.state["host"]["unit"], wanted.installation["is_current"]
    files = _outdated_files(wanted)
    changes_unit = any(each["read_by"] != "logrotate" for each in files)
    preparation = {
        "sealing/create_key": wanted.sealing_provider == "systemd-creds" and not host["files"].keys() >= set(wanted.sealing_files),
        "sealing/token": wanted.sealing_provider == "pkcs11",
        "sealing/unbind": wanted.sealing_provider != "file" and not is_current and not wanted.installation["is_new"],
        "configure/snapshots": wanted.has_snapshot_work,
    }
    is_changed = changes_unit or not is_current or not wanted.keeps_certificate or "install/venv" in wanted.installation["steps"]
    may_be_outdated = is_changed or any(preparation.values()) or unit["needs_daemon_reload"] or bool(unit["stale"])
    # systemd restarts a failed ssod as soon as a step repairs the cause, perhaps before the other steps.
    may_restart = may_be_outdated and (unit["is_active"] or not wanted.installation["is_new"])
    enrols = wanted.enrolment is not None
    needs_signer = enrols and not can_sign(wanted.state)
    steps = {
        **preparation,
        "configure/server_keys": wanted.lists_keys,
        "configure/files": files,
        "version/check": not is_current,
        # A new configuration may name another database, and somebody may have restored one with an older schema.
        "version/migrate": may_be_outdated or wanted.is_added or not wanted.state.get("database", {}).get("schema_fits"),
        "version/refuse_migration": wanted.is_added,
        "version/switch": not unit["is_active"] and not is_current,
        "run/start": not (unit["is_active"] and unit["is_enabled"]),
        "run/restart": may_restart,
        "enrol/find_signer": needs_signer,
        "enrol/elsewhere": needs_signer,
        "enrol/here": enrols and (may_be_outdated or not _is_enrolled(wanted.state, wanted.enrolment or {})),
        "run/confirm": may_restart,
        # The previous version stays.
        "version/prune": len(host["builds"].keys() - {wanted.installation["wheels"]["directory"]}) > 1,
        "sealing/remove_old_key": wanted.old_sealing_files and not wanted.check_mode,
    }
    due = [name for name, is_due in steps.items() if is_due and (name in FILE_STEPS or not wanted.only_files)]
    return {"steps": due, "files": files, "changed": changes_unit}


def server_steps(
    names: t.Sequence[str], hostvars: t.Mapping[str, t.Mapping[str, t.Any]], variable: str, has_signer: bool = True, order: t.Sequence[str] = ()
) -> list[dict[str, t.Any]]:
    """The steps of all hosts in one list, each with its `file` and its `hosts`. Each host has its plan in `variable`.

    Every host must include the same list. If the lists of a loop differ, Ansible runs the included files in another order.
    """
    plans = {name: list(hostvars[name].get(variable, {}).get("steps", ())) for name in names}
    due = list(dict.fromkeys(step for plan in plans.values() for step in plan if has_signer or step not in SIGNER_STEPS))
    return [
        {"file": f"{step}.yml", "hosts": [host for host, plan in plans.items() if step in plan or step in SHARED_STEPS]}
        for step in sorted(due, key=(order or due).index)
    ]


def migration_command(*, home: str, user: str, config: str, is_staged: bool, states: t.Iterable[HostState], only_check: bool) -> list[str]:
    """The command that migrates the SSO database to the version in `home`. It runs as `user`, who must own the file of an SQLite database.

    `is_staged`: the version's configuration still has the suffix `.next`. `states` are those of all hosts, because the host that migrates
    may be new, and know nothing of the environment.
    """
    command = ["/usr/sbin/runuser", "-u", user, "--", "sh", "-c", 'umask 077; exec "$@"', "sh", f"{home}/bin/ssoctl", "database", "migrate"]
    has_environment = any("ledger" in state.get("host", {}).get("parts", ()) for state in states)
    return [*command, "--config", config + ".next" * is_staged, *["--existing"] * has_environment, *["--check"] * only_check]


def _outdated_files(wanted: Configuration) -> list[Wanted]:
    """Until a new version is the current one, its files have the suffix `.next`. So the running version can still start with its own."""
    host = wanted.state["host"]
    outdated: list[Wanted] = []
    for file, content in zip(wanted.files, wanted.contents, strict=True):
        waits = file["read_by"] == "ssod" and not wanted.installation["is_current"]
        target = {**file, "dest": file["dest"] + (".next" if waits else "")}
        if not _has_permissions(host, target) or host["files"][target["dest"]]["sha256"] != hashlib.sha256(content.encode()).hexdigest():
            outdated.append(target)
    return outdated


def _has_permissions(host: t.Mapping[str, t.Any], wanted: Wanted) -> bool:
    return bool(host["files"].get(wanted["dest"], {}).get("permissions") == f"{wanted['mode']} {wanted['owner']} {wanted['group']}")


def _is_enrolled(state: HostState, enrolment: t.Mapping[str, t.Any]) -> bool:
    return can_sign(state) and any(each.get("signed") and all(each[key] == enrolment[key] for key in enrolment) for each in state["servers"] or ())
