# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps of recover.yml. `_sso_recovery` is the result of the step `plan`.

Each host gets a mark that says to which recovery its data belongs. A note on the host of the database says what was recovered, until a run
has reported that. So an interrupted recovery can continue.
"""

from __future__ import annotations

import contextlib
import datetime
import json
import os
import pathlib
import shlex
import time

from ansible_collections.holdfast.sso.plugins.module_utils._api.polling import poll
from ansible_collections.holdfast.sso.plugins.module_utils._ssod import layout
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.directory import EXPORT
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.recovery import recover_state
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.session import edit_session
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.play import refuse_without_lockstep, show_report
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.recovery_action import SSOCTL, RecoveryAction, refuse, require
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.environment_id import foreign_folder_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import make_directories
from ansible_collections.holdfast.sso.plugins.plugin_utils._master.restore import explain_proof
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.variables import as_dict
from ansible_collections.holdfast.sso.plugins.plugin_utils._recovery import checks, engines, files, scratch
from ansible_collections.holdfast.sso.plugins.plugin_utils._recovery.outcome import describe_recovery, describe_rights
from ansible_collections.holdfast.sso.plugins.plugin_utils._recovery.snapshot_source import local_file, snapshot_faults, snapshot_recovery_id

MARK = "/var/lib/holdfast-recovery"
NOTE = "/var/lib/holdfast-recovery.json"
NOTHING_CHANGED = "the recovery was refused, and nothing was changed"
NO_ENVIRONMENT = "the recovery was refused, and there is no environment yet"
ACTIVATION_SECONDS = 25


class ActionModule(RecoveryAction):
    @property
    def recovery(self) -> Result:
        return dict(self.variable("_sso_recovery"))

    def survey(self) -> Result:
        """The `parts` of an environment that this host has, and the `version` of its present or future PostgreSQL, or 0."""
        if refused := refuse_without_lockstep(self, self.variables):
            return refused
        found = self.variable("_sso_host")["found"]
        script = [f"ls {layout.CONFIG} {layout.SEALED_KEYRING} {layout.SQLITE_DATABASE}"]
        for each in found["postgresql"]:
            query = f"SELECT '{checks.DATABASE_PART} {each['version']}/{each['name']}' WHERE to_regclass('environment') IS NOT NULL"
            psql = [f"{each['binaries']}/psql", "-XAt", f"--port={each['port']}", "--dbname=sso", f"--command={query}"]
            script += [shlex.join(["ls", f"{each['configuration']}/conf.d/holdfast.conf"]), shlex.join(["/usr/sbin/runuser", "-u", "postgres", "--", *psql])]
        parts = self.try_shell("\n".join(["set +e", *script, f"cat {MARK}"]))["stdout"].split("\n")
        return {"parts": checks.drop_stale_mark(list(filter(None, parts)), found["ledger"]["environments"]), "version": self._read_version(found)}

    def _read_version(self, found: Result) -> int:
        if self.variable("sso_database_engine") != "postgresql" or self.host != checks.choose_database_host(self.variables["groups"]):
            return 0
        if cluster := self._find_cluster(found):
            return engines.major_version(cluster)
        # If apt finds no packages, the installation of PostgreSQL fails later.
        printed = self.try_shell(f"set +eu\n{found['platform']['os']['postgresql_version_command']}")["stdout"].split()
        return int(printed[-1]) if printed and printed[-1].isdigit() else 0

    def _find_cluster(self, found: Result) -> engines.Fields | None:
        return engines.find_cluster(found["postgresql"], self.variable("sso_database_cluster", ""), int(self.variable("sso_database_port")))

    def plan(self) -> Result:
        """Refuse with every reason. A place soon has newer snapshots, so the mark of a recovery from a snapshot comes from its argument."""
        snapshot, dump, secret = self.variable("sso_recover_snapshot", ""), self.path("sso_recover_dump"), self.path("sso_recover_secret")
        surveys = {name: self.result_of(name, "__sso_holds") for name in self.variables["ansible_play_hosts_all"]}
        recovery = checks.RecoveryPreflight(
            dump=f"{self.unpacked_dir}/database.sqlite" if snapshot else dump,
            secret=f"{self.unpacked_dir}/secret.age" if snapshot else secret,
            groups=self.variables["groups"],
            kind="sqlite" if snapshot else files.read_dump_kind(dump),
            mark=snapshot_recovery_id(snapshot) if snapshot else files.hash_file(dump),
            opener_fault=self.choose_openers()["error"],
            topology=self.variable("sso_topology"),
            engine=self.variable("sso_database_engine"),
            version=max(each.get("version", 0) for each in surveys.values()),
            holds={name: each.get("parts", []) for name, each in surveys.items()},
            snapshot=snapshot,
            rclone_config=self.path("sso_snapshot_rclone_config"),
            has_files=bool(dump or secret),
        )
        server_errors = [error for host in self.read_hosts(self.variables["ansible_play_hosts"]) for error in host.server_errors]
        refuse([*checks.recovery_errors(recovery), *server_errors], NOTHING_CHANGED)
        if not self.is_check_mode:
            files.remove_unpacked(self.unpacked_dir)
        return checks.plan_recovery(recovery) | {"began": time.time()}

    def try_unit(self) -> Result:
        openers = self.choose_openers()
        with self.scratch_place(needs_ssod=False):
            self.give_openers(openers, b"")
            done = self.try_shell(scratch.trial_command(openers), stdin="-")
        if done["rc"]:
            cause = f"(status {done['rc']}; journalctl -u {scratch.UNIT} there says more): {done['stderr'].strip()}"
            refuse([f"systemd on {self.host} cannot run the unit that opens the backup {cause}"], NOTHING_CHANGED)
        return {}

    def unpack(self) -> Result:
        source = self.variable("sso_recover_snapshot")
        opened = self.open_snapshot(source, protection=self.default_protection, keeps_files=not self.is_check_mode)
        refuse(snapshot_faults(source, "sso_recover_snapshot", opened.fetch, opened.answer), NOTHING_CHANGED)
        proof, fetched = opened.answer["proof"], json.loads(opened.fetch["stdout"])
        refuse([*self._check_folder(proof), *checks.unsigned_errors(proof, adopts=self.is_true("sso_adopt_rights"))], NOTHING_CHANGED)
        # The installation may create some groups, so a missing one is refused only after it.
        if self.is_check_mode and (groups := self._list_groups(proof)):
            self._display.warning(f"each server needs these Unix groups, or other names for them in sso_recover_principals: {', '.join(groups)}")
        report = show_report(self, f"recovering from {source if local_file(source) else fetched['source']}, which has the data of {fetched['taken_at']}")
        self.register_host_variables(
            {
                "__sso_unpacked": {
                    "environment": checks.ENVIRONMENT_PART + proof["environment_id"],
                    "taken_at": fetched["taken_at"],
                    "name": fetched["environment"],
                }
            }
        )
        return report

    def _check_folder(self, proof: Result) -> list[str]:
        return foreign_folder_errors(backup_dir=self.path("sso_backup_dir"), environment_id=proof["environment_id"])

    def _list_groups(self, proof: Result) -> list[str]:
        return checks.list_needed_groups(proof["principals"], as_dict(self.variable("sso_recover_principals")))

    def find_state(self) -> Result:
        """Choose the state of the recovered environment. The first certificate stores it on the servers."""
        recovery = self.recovery
        source, name = os.path.dirname(recovery["dump"]), self.result_of(recovery["master"], "__sso_unpacked").get("name", "")
        with contextlib.suppress(OSError, ValueError, LookupError):
            name = name or json.loads(pathlib.Path(source, "manifest.json").read_bytes())["environment"]
        with edit_session(self.files) as session:
            warnings = recover_state(session, self.wanted, os.path.join(source, EXPORT), name)
        return {"warnings": [] if self.is_check_mode else warnings}  # check mode has not unpacked the snapshot

    def mark(self) -> Result:
        recovery = self.recovery
        environment = self.result_of(recovery["master"], "__sso_unpacked").get("environment") if recovery["unpacks"] else recovery["environment"]
        text = "".join(f"{line}\n" for line in (recovery["mark"], environment) if line)
        self._task.check_mode = self.is_check_mode
        return {"changed": self.run_task("ansible.legacy.copy", content=text, dest=MARK, owner="root", group="root", mode="0644")["changed"]}

    def _describe_engine(self, ssoctl: str) -> engines.Engine:
        if self.variable("sso_database_engine") == "sqlite":
            return engines.describe_sqlite()
        cluster = self._find_cluster(require(self.call("host_state", caller=None))["host"])
        refuse([] if cluster else [f"{self.host} has no PostgreSQL cluster for the SSO database: check sso_database_cluster"], NO_ENVIRONMENT)
        move = (files.PROGRAMS / "move-to-public.sql").read_text(encoding="utf-8")
        return engines.describe_postgresql(cluster or {}, ssoctl=ssoctl, is_from_sqlite=self.recovery["is_from_sqlite"], move_to_public=move)

    def load(self) -> Result:
        """Restore the dump under another name, and return its `proof` and the `groups` that it needs. The scratch place stays for `publish`."""
        recovery, engine = self.recovery, self._describe_engine(SSOCTL)
        if "recovered" in self.shell(engine.find, "the SSO database cannot be read"):
            return {"groups": []}
        refuse(recovery["errors_if_empty"], "the recovery was refused")
        with contextlib.ExitStack() as undo:
            undo.callback(self.remove_scratch)
            undo.callback(self.try_shell, engine.discard)
            if (ssoctl := self.make_scratch()) != SSOCTL:
                engine = self._describe_engine(ssoctl)
            self.upload(recovery["dump"], f"{scratch.PLACE}/dump")
            self.upload(recovery["secret"], f"{scratch.PLACE}/secret.age", engine.user)
            self.shell(f"umask 077\n{engine.load}", "the dump was not restored")
            self.shell(
                shlex.join(["/usr/sbin/runuser", "-u", engine.user, "--", ssoctl, "database", "migrate", "--database", engine.url]), "the migration has failed"
            )
            done = self._open(engine, ssoctl, "secret", "prove")
            if done["rc"]:
                explained = explain_proof(proof={"refused": done["stderr"] + done["stdout"]}, openers=self.choose_openers(), backup=recovery["secret"])
                refuse([f"{recovery['secret']} does not open {recovery['dump']}: {explained['refused']}"], NO_ENVIRONMENT)
            proof = json.loads(done["stdout"])
            refuse(self._check_folder(proof), "the recovery was refused. Take the CA of this folder off the new hosts (docs/operations/removal.md)")
            refuse(checks.unsigned_errors(proof, adopts=self.is_true("sso_adopt_rights")), NO_ENVIRONMENT)
            undo.pop_all()
        return {"changed": True, "proof": proof, "groups": self._list_groups(proof), "ssoctl": ssoctl}

    def _open(self, engine: engines.Engine, *argv: str, stdin: str = "-") -> Result:
        openers = self.choose_openers()
        self.give_openers(openers, self.files.read(self.recovery["secret"]))
        return self.try_shell(scratch.opening_command(openers, engine.properties, *argv, "--database", engine.url), stdin)

    def publish(self, loaded: Result, found_groups: list[Result]) -> Result:
        """Give the database its real name, and return the `note`."""
        if "proof" not in loaded:
            return {"note": json.loads(self.shell(f"[ ! -e {NOTE} ] || cat {NOTE}", f"{NOTE} cannot be read") or "{}")}
        recovery, engine = self.recovery, self._describe_engine(loaded["ssoctl"])
        with contextlib.ExitStack() as cleanup:
            cleanup.callback(self.remove_scratch)
            cleanup.callback(self.try_shell, engine.discard)  # after a success, no database has the temporary name
            refuse(checks.group_errors(loaded["groups"], found_groups), f"{NO_ENVIRONMENT}: some groups that have rights do not exist on the new hosts")
            options = ["--principals", "-", *(["--adopt-rights"] if self.is_true("sso_adopt_rights") else [])]
            done = self._open(engine, loaded["ssoctl"], "database", "recover", *options, stdin=json.dumps(as_dict(self.variable("sso_recover_principals"))))
            if done["rc"]:
                refuse([done["stderr"].strip() or f"status {done['rc']}"], NO_ENVIRONMENT)
            taken_at = self.result_of(recovery["master"], "__sso_unpacked").get("taken_at") if recovery["unpacks"] else None
            note = {"proof": loaded["proof"], "taken": json.loads(done["stdout"]), "began": recovery["began"], "taken_at": taken_at}
            self.write(json.dumps(note) + "\n", NOTE)
            self.shell(engine.publish, "the recovered database has not got its name")
        return {"changed": True, "note": note}

    @property
    def note(self) -> Result:
        return dict(self.result_of(self.recovery["database_host"], "__sso_published")["note"])

    def give_secret(self) -> Result:
        """Runs on the first server. Returns the `master`, which can now sign the enrolments."""
        for _unused in poll(ACTIVATION_SECONDS, 1):
            if environment := (info := self.ask("server_info")).get("environment") or {}:
                break
        else:
            refuse([info.get("msg") or info["database"].get("detail") or "no detail"], f"{self.host} does not reach the recovered database")
        # A run unpacks no snapshot if a server has the keyring already.
        is_due = not environment["master"] and os.path.isfile(self.recovery["secret"])
        changed = is_due and self.restore_secret(self.recovery["secret"])["changed"]
        files.remove_unpacked(self.unpacked_dir)
        return {"changed": changed, "master": environment["master"] or self.host}

    def activate(self) -> Result:
        """Runs on that master. Returns the `rights` for the report, and the certificates of the old servers as `revoked`."""
        adopts, note = self.is_true("sso_adopt_rights"), self.note
        adoption = require(self.call("rights_adoption", check_mode=not adopts, servers=list(self.variables["groups"]["sso_servers"])))
        info, changed = require(self.call("server_info", revocations=True)), adopts and adoption["changed"]
        if not (info["environment"] or {}).get("master"):
            changed |= require(self.call("master_server", state="active"))["changed"]
        self.wait_for_master()
        lines, taken = adoption["adoption"]["lines"], note.get("taken", {})
        rights = describe_rights(adopted=[*taken.get("adopted", ()), *(lines if adopts else ())], unsigned=() if adopts else lines)
        # If the CA has stayed, PostgreSQL would take an old server for a new one with the same name.
        old_servers = taken.get("removed_servers", ()) if self.variable("sso_database_engine") == "postgresql" else ()
        return {"changed": changed, "rights": rights, "revoked": [each for each in info["revocations"] if each["name"] in old_servers]}

    def finish(self, verdict: Result, master: str, rights: list[str]) -> Result:
        """Runs on the host of the database. Returns the outcome for the action _last_lines."""
        note, environment = self.note, str(self.variable("sso_environment"))
        seconds = round(time.time() - note.get("began", 0), 1)
        is_done = bool(note) and verdict["is_working"]
        if is_done:
            self._record_duration(note, environment, seconds)
            self.shell(f"rm -f {NOTE}", f"{NOTE} was not removed")
        lines = describe_recovery(note=note, environment=environment, seconds=seconds, master=master, proved=verdict["proved"])
        heading = "the data is recovered, but the recovery is not complete"
        return {"changed": is_done, "lines": [*lines, *rights, *verdict["attention"]], "errors": verdict["errors"], "heading": heading}

    def _record_duration(self, note: Result, environment: str, seconds: float) -> None:
        """A drill reads this file."""
        now, directory = datetime.datetime.now(datetime.UTC), f"{self.path('sso_environment_backup_dir')}/recoveries"
        report = {
            "format": "holdfast recovery 1",
            "date": f"{now:%Y-%m-%dT%H:%M:%SZ}",
            "environment": environment,
            "seconds": seconds,
            "servers": sorted(self.variables["ansible_play_hosts_all"]),
            "recovered": {"proof": note["proof"], "taken": note["taken"]},
        }
        make_directories(directory)
        path = pathlib.Path(directory, f"{now:%Y%m%dT%H%M%SZ}.json")
        path.touch(mode=0o600)
        path.write_text(json.dumps(report, indent=4) + "\n", encoding="utf-8")
