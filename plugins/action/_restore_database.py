# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps of restore_database.yml. `_sso_restore` is the result of the step `plan`, and `_sso_restored` that of the step `describe`.

A note on the server that fills the database has all that a later run needs to complete an interrupted one.
"""

from __future__ import annotations

import dataclasses
import datetime
import json
import os
import re
import shlex
import shutil
import time

from ansible_collections.holdfast.sso.plugins.module_utils._api.polling import poll
from ansible_collections.holdfast.sso.plugins.module_utils._ssod import layout
from ansible_collections.holdfast.sso.plugins.module_utils._ssod.environment import RESTORE_NOTE
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.backup_record import run_backup_dir
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.recovery_action import RecoveryAction, refuse, require
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import make_directories
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.job import dump_directory_errors, find_runner
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.servers import STANDBY_TOPOLOGY
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.snapshot_places import parse_places
from ansible_collections.holdfast.sso.plugins.plugin_utils._recovery import files, restore_plan, restore_snapshot, scratch
from ansible_collections.holdfast.sso.plugins.plugin_utils._recovery.checks import unsigned_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._recovery.snapshot_source import local_file, snapshot_faults

NOTHING_CHANGED = "the restore was refused, and nothing was changed"
DATABASE_UNCHANGED = "the restore was refused, and the SSO database was not changed"
STAGING = "/var/cache/holdfast-restore"
REPLACED = f"{layout.STATE}/replaced"
DATABASE_SECONDS = 45


class ActionModule(RecoveryAction):
    @property
    def restore(self) -> Result:
        return dict(self.variable("_sso_restore"))

    @property
    def note(self) -> Result:
        return dict(self.variable("_sso_restored")["note"])

    @property
    def ledgers(self) -> str:
        return restore_plan.join_ledgers(self.variable("__sso_ledgers")["results"])

    @property
    def kept_secret(self) -> str:
        """The snapshot's encrypted backup stays here until the restore is complete, because a later run does not open the snapshot again."""
        return f"{run_backup_dir() if find_runner() else self.places.backup_dir}/.restoring/secret.age"

    def plan(self) -> Result:
        plan = restore_plan.plan_restore(
            restore_plan.Restore(
                states=self.read_infos(self.variables["ansible_play_hosts_all"]),
                groups=self.variables["groups"],
                now=time.time(),
                topology=self.variable("sso_topology"),
                engine=self.variable("sso_database_engine"),
                snapshot=self.variable("sso_snapshot", ""),
                dump=self.path("sso_recover_dump"),
                replace=self.is_true("sso_replace_database"),
                newer_rows=self.variable("sso_newer_rows"),
            )
        )
        lost = dump_directory_errors(self.path("sso_environment_backup_dir")) if self.is_true("sso_replace_database") else []
        refuse([*plan["errors"], *lost], NOTHING_CHANGED)
        if not self.is_check_mode:
            files.remove_unpacked(self.unpacked_dir)
        return plan | restore_plan.choose_plays(plan, topology=self.variable("sso_topology"), check_mode=self.is_check_mode)

    def list_snapshots(self) -> Result:
        wanted, places = self.variable("sso_snapshot", ""), [each["path"] for each in parse_places(self.variable("sso_snapshot_places"))]
        sources = restore_snapshot.snapshot_sources(places, wanted, reads_remotes=self.host == self.restore["server"])
        if local_file(wanted) or not sources:
            return {}
        with self.scratch_place() as ssoctl:
            self.give_remotes(sources)
            return {"found": json.loads(self.shell(scratch.snapshot_command(ssoctl, "find", sources=sources), "the snapshots cannot be listed"))}

    def choose_snapshot(self) -> Result:
        """Returns the `attempts` for the step `open_copy`. The encrypted file of another host first travels to the control node."""
        restore = self.restore
        listed = {name: self.result_of(name, "__sso_listed") for name in restore["snapshot_hosts"]}
        found = {name: each["found"] for name, each in listed.items() if "found" in each}
        chosen = restore_snapshot.choose_snapshot(found, self.variable("sso_snapshot", ""), restore)
        refuse(chosen["errors"], NOTHING_CHANGED)
        return {"unread": chosen["warnings"], "previous": chosen["previous"], "attempts": restore_snapshot.list_attempts(chosen["copies"], restore["server"])}

    def open_copy(self, attempt: Result) -> Result:
        """Returns `opened` for a good copy, and else the `fault`."""
        carried_dir = f"{self.unpacked_dir}/carried"
        if attempt["only_carries"]:
            self.download(attempt["path"], carried_dir)
            return {}
        source = os.path.join(carried_dir, os.path.basename(attempt["path"])) if attempt["is_carried"] else attempt["path"]
        opened = self.open_snapshot(source, ledgers=self.ledgers, keeps_files=not self.is_check_mode)
        shutil.rmtree(carried_dir, ignore_errors=True)
        if faults := snapshot_faults(attempt["path"], "sso_snapshot", opened.fetch, opened.answer):
            return {"fault": f"{attempt['label']} is refused: {re.sub('^the snapshot .*? is refused: ', '', faults[0])}"}
        return {"opened": dataclasses.asdict(opened), "label": attempt["label"]}

    def choose_dump(self) -> Result:
        """Returns the `host` that opens the dump, and converts it to SQLite. A dump of PostgreSQL needs a host with PostgreSQL."""
        dump, present = self.path("sso_recover_dump"), self.variables["ansible_play_hosts"]
        engine, beside = files.read_dump_kind(dump).partition(" ")[0], os.path.join(os.path.dirname(dump), "secret.age")
        newest = [each["path"] for each in files.list_secret_backups(*self.backup_dirs)][-1:]
        secret = self.path("sso_recover_secret") or (beside if os.path.isfile(beside) else "".join(newest))
        databases = sorted(set(self.variables["groups"].get("sso_database", ())) & set(present)) if engine == "postgresql" else []
        host = self.variable("sso_drill_host") or [*databases, self.restore["server"]][0]
        reasons = [
            "" if engine else f"{dump} is neither a dump of PostgreSQL (pg_dump --format=custom) nor an SQLite database",
            "" if os.path.isfile(secret) else "there is no backup of the master secret: name one with -e sso_recover_secret=FILE",
            "" if host in present else "sso_drill_host must be a host of this environment that answers",
            self.choose_openers()["error"],
        ]
        refuse(reasons, NOTHING_CHANGED)
        return {"host": host, "engine": engine, "secret": secret, "installing_host": host if host in databases and not self.is_check_mode else ""}

    def prove_dump(self, chosen: Result) -> Result:
        dump = self.path("sso_recover_dump")
        opened = self.open_dump(dump, chosen["secret"], engine=chosen["engine"], ledgers=self.ledgers, keeps_files=not self.is_check_mode)
        if "proof" not in opened.answer:
            refuse([re.sub("^(ssoctl: )+", lambda _match: f"{dump} is refused: ", opened.answer["refused"]) or f"{dump} is refused"], DATABASE_UNCHANGED)
        return {"opened": dataclasses.asdict(opened)}

    def describe(self) -> Result:
        """Returns the `note`, and the servers of its data that have `departed` from the inventory."""
        note = self.restore["note"] or self._make_note()
        return {"note": note, "departed": sorted(set(note["content"]["servers"]) - set(self.variables["groups"]["sso_servers"]))}

    def _make_note(self) -> Result:
        restore, chosen = self.restore, self.variable("__sso_chosen_dump" if self.restore["request"]["dump"] else "__sso_chosen_snapshot")
        if dump := restore["request"]["dump"]:
            opened = self.result_of(chosen["host"], "__sso_proved_dump")["opened"]
            origin = {"source": f"the dump {dump}", "taken_at": opened["answer"]["proof"]["content"]["last_change_at"], "warnings": []}
            secret = chosen["secret"]
        else:
            attempts = self.result_of(restore["server"], "__sso_copies")["results"]
            faults, secret = [each["fault"] for each in attempts if "fault" in each], self.kept_secret
            if "opened" not in attempts[-1]:
                advice = restore_snapshot.advise_on_bad_copies(faults, chosen["previous"], self.choose_openers("passphrase")["files"])
                refuse([*faults, *chosen["unread"], advice], NOTHING_CHANGED)
            opened, warnings = attempts[-1]["opened"], [*faults, *chosen["unread"]]
            origin = {"source": f"the snapshot {attempts[-1]['label']}", "taken_at": opened["answer"]["manifest"]["made_at"], "warnings": warnings}
        proof = opened["answer"]["proof"]
        refuse(unsigned_errors(proof, adopts=self.is_true("sso_adopt_rights")), DATABASE_UNCHANGED)
        return {
            "request": restore["request"],
            "began": time.time(),
            "min_epoch": restore["environments"][proof["environment_id"]]["min_epoch"],
            "environment_id": proof["environment_id"],
            **origin,
            "applications": len(proof["applications"]),
            "content": proof["content"],
            "key_ids": proof["key_ids"],
            "backup": {"path": secret, "key_ids": proof["backup_key_ids"], "protection": opened["protection"]},
        }

    def fill(self) -> Result:
        """It uses this server's own connection, so it works for every kind of database. An ssod that has found the data keeps running."""
        is_due = not self.restore["note"]
        try:
            if is_due:
                self._fill()
        finally:
            self.shell(f"rm -rf {STAGING}", f"{STAGING} was not removed")
            files.remove_unpacked(self.unpacked_dir)
        info = self.ask("server_info")
        has_data = (info.get("environment") or {}).get("epoch", 0) >= int(self.note["min_epoch"])
        return {"changed": is_due, "needs_restart": not (has_data and info["server"]["may_become_master"])}

    def _fill(self) -> None:
        note, installation, replaces = self.note, self.variable("_sso_install"), self.is_true("sso_replace_database")
        if note["backup"]["path"] == self.kept_secret:
            make_directories(os.path.dirname(self.kept_secret))
            shutil.copy(f"{self.unpacked_dir}/secret.age", self.kept_secret)
        self.shell(f"install --directory --owner={layout.USER} --mode=0700 {STAGING} {REPLACED if replaces else ''}", f"{STAGING} cannot be made")
        self.upload(f"{self.unpacked_dir}/database.sqlite", f"{STAGING}/database.sqlite", layout.USER)
        self.write(self.ledgers, f"{STAGING}/ledger.json", layout.USER)
        self.write(json.dumps(note) + "\n", RESTORE_NOTE)
        if self.variable("sso_database_engine") == "sqlite":  # ssod may still have the lost file open
            self.shell("systemctl stop ssod.service || ! systemctl is-active --quiet ssod.service", "ssod does not stop")
        command = [f"{installation['home']}/bin/ssoctl", "database", "restore", f"{STAGING}/database.sqlite", "--ledger", f"{STAGING}/ledger.json"]
        command += ["--config", layout.CONFIG if installation["is_current"] else layout.CONFIG + layout.STAGED]
        command += ["--replace", f"{REPLACED}/{datetime.datetime.now(datetime.UTC):%Y%m%dT%H%M%SZ}.sqlite"] if replaces else []
        command += ["--as-master"] if self.restore["is_master"] else []
        self.shell(
            shlex.join(["/usr/sbin/runuser", "-u", layout.USER, "--", "sh", "-c", 'umask 077; exec "$@"', "sh", *command]), "the SSO database was not filled"
        )

    def give_secrets(self) -> Result:
        """The servers may have seen a rotation since the snapshot. Then a backup on the control node has its secret."""
        note = self.note
        for _unused in poll(DATABASE_SECONDS, 1):
            if ((info := self.ask("server_info")).get("environment") or {}).get("id") == note["environment_id"]:
                break
        else:
            refuse([info.get("msg") or info["server"]["sentence"]], f"the SSO database is filled, but {self.host} does not reach it. Run this again")
        own = [note["backup"]] if os.path.isfile(note["backup"]["path"]) else []
        backups = [*own, *reversed(files.list_secret_backups(*self.backup_dirs))]
        needed = [*note["key_ids"], *self.restore["environments"][note["environment_id"]]["key_ids"]]
        chosen = restore_plan.choose_backups(backups, needed, info["server"]["held_key_ids"])
        restored = [self.restore_secret(each["path"], each["protection"]) for each in chosen]
        return {"changed": any(each["changed"] for each in restored)}

    def activate(self) -> Result:
        changed = False
        if self.variable("sso_topology") == STANDBY_TOPOLOGY:
            changed = require(self.call("master_server", state="active"))["changed"]
        else:  # its promotions have failed without the database
            self.shell("/usr/sbin/crm_resource --cleanup --resource sso-master-clone", "the cluster does not try its promotions again")
        return {"changed": changed, "master": self.wait_for_master()}

    def remove_departed(self) -> Result:
        """Runs on the master. It removes only dead servers, because site.yml names one that is alive."""
        if not (departed := self.variable("_sso_restored")["departed"]):
            return {"servers": [], "revoked": []}
        polled = require(self.call("server_info", everywhere=True))["everywhere"]["servers"]
        dead = set(departed) - {each["name"] for each in polled if each["answers"]}
        results = [require(self.call("server", name=name, state="removed")) for name in sorted(dead)]
        servers = [each["server"] for each in results]
        revoked = [each for server in servers for each in server["revoked"]] if self.variable("sso_database_engine") == "postgresql" else []
        return {"changed": any(each["changed"] for each in results), "servers": servers, "revoked": revoked}

    def finish(self, verdict: Result, report: str) -> Result:
        """Runs on the server that has filled the database. Returns the outcome for the action _last_lines."""
        has_replaced = self.try_shell(f"find {REPLACED} -type f")["stdout"]
        replaced = self.download(REPLACED, f"{self.path('sso_environment_backup_dir')}/replaced") if has_replaced else []
        if verdict["is_working"]:
            shutil.rmtree(os.path.dirname(self.kept_secret), ignore_errors=True)
            self.shell(f"rm -rf {REPLACED} {RESTORE_NOTE}", f"{RESTORE_NOTE} was not removed")
        lines = [*report.splitlines(), *(f"the replaced data is in {path}" for path in sorted(replaced)), *verdict["attention"]]
        return {"lines": lines, "errors": verdict["errors"], "heading": "the SSO database is restored, but the restore is not complete"}
