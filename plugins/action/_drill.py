# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps that test whether a backup opens: those of drill.yml, and the proof of backup_environment.yml. They change no environment."""

from __future__ import annotations

import datetime
import glob
import json
import os
import pathlib
import shlex
import shutil

from ansible_collections.holdfast.sso.plugins.module_utils._ssod import layout
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.play import show_report
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.recovery_action import SSOCTL, Opened, RecoveryAction, refuse
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import make_directories
from ansible_collections.holdfast.sso.plugins.plugin_utils._recovery import drill, files
from ansible_collections.holdfast.sso.plugins.plugin_utils._recovery.snapshot_source import snapshot_choice, snapshot_faults

DOWNLOADS = "/var/cache/holdfast-drill"


def describe_test(opened: Opened | None, faults: list[str]) -> Result:
    if faults or opened is None:
        return {"faults": faults, "proved": None, "seconds": {}}
    return {"faults": [], "proved": opened.answer["proof"], "seconds": {"carry": opened.carry_seconds, **opened.answer["seconds"]}}


class ActionModule(RecoveryAction):
    @property
    def tests_named_passphrase(self) -> bool:
        return self._task.args["step"] != "prove_pair"

    @property
    def drill(self) -> Result:
        return dict(self.variable("_sso_drill"))

    def plan(self, asked: list[Result], listing: str) -> Result:
        """`choice` names the snapshot, and `pair` the directory of the dump. Either may be empty."""
        wanted, backup_dir, pairs_dir = self.variable("sso_snapshot", ""), self.path("sso_backup_dir"), self.path("sso_environment_backup_dir")
        choice = {"source": "", "host": "", "reason": "sso_snapshot is none"}
        if wanted != "none":
            choice = snapshot_choice(wanted, asked, listing, glob.glob(f"{glob.escape(backup_dir)}/*.age.about.json"))
            refuse([f"{wanted} cannot be tested: {choice['reason']}" if wanted and not choice["source"] else ""])
        # The name of each directory is its date.
        pair = max(map(os.path.dirname, glob.glob(f"{glob.escape(pairs_dir)}/*/manifest.json")), default="")
        backups = files.list_secret_backups(backup_dir)
        damaged = set(glob.glob(f"{glob.escape(backup_dir)}/*.age.about.json")) - {f"{each['path']}.about.json" for each in backups}
        refuse(f"{path} is damaged, so no playbook finds its backup: put back the right version, or run backup_secret.yml" for path in sorted(damaged))
        secret = [{}, *(files.list_secret_backups(pair) if pair else ()), *backups][-1]  # a job has only the dump's own backup
        # A snapshot is nearly always newer, so a drill of only the newer one would never test a dump.
        tests_dump = wanted in ("", "none") and bool(pair or not choice["source"])
        if tests_dump and not (pair and secret):
            no_snapshot = f". No snapshot can be tested: {choice['reason']}" if choice["reason"] else ""
            refuse(
                [
                    f"there is no dump with its backup in {pairs_dir} of this control node, or no backup of the master secret in {backup_dir}:"
                    f" make both with backup_environment.yml{no_snapshot}"
                ]
            )
        return {"date": f"{datetime.datetime.now(datetime.UTC):%Y-%m-%dT%H:%M:%SZ}", "choice": choice, "pair": pair if tests_dump else "", "secret": secret}

    def prove_dump(self) -> Result:
        pair, secret = self.drill["pair"], self.drill["secret"]
        manifest = json.loads(pathlib.Path(pair, "manifest.json").read_bytes())
        database = manifest["database"] | {"path": f"{pair}/{manifest['database']['file']}", "made_at": manifest["made_at"]}
        checksums = {
            database["path"]: database["sha256"],
            f"{pair}/{manifest['secret']['file']}": manifest["secret"]["sha256"],
            secret["path"]: secret["sha256"],
        }
        opened, faults = None, drill.file_errors(checksums, self.choose_openers(secret["protection"])["error"])
        if not faults:
            opened = self.open_dump(database["path"], secret["path"], engine=database["engine"], protection=secret["protection"])
            faults = [] if "proof" in opened.answer else [opened.answer["refused"]]
        return {"test": {"database": database, "secret": secret, **describe_test(opened, faults)}}

    def read_snapshot(self) -> Result:
        """Runs on a server, because only servers have access to the places. The encrypted `file` travels through the control node."""
        choice = self.drill["choice"]
        options = ["--json", f"--output={DOWNLOADS}", f"--rclone-config={layout.RCLONE_CONFIG}", f"--environment-id={choice['environment_id']}"]
        command = shlex.join(["/usr/sbin/runuser", "-u", layout.USER, "--", SSOCTL, "snapshot", "fetch", *options, "--", choice["source"]])
        try:
            fetch = self.try_shell(f"rm -rf {DOWNLOADS}\ninstall --directory --owner={layout.USER} --mode=0700 {DOWNLOADS}\n{command}")
            # A drill takes no lock, so a restore must not remove this directory.
            return {"fetch": fetch, "file": "" if fetch["rc"] else self.download(json.loads(fetch["stdout"])["file"], f"{self.unpacked_dir}.drill")[0]}
        finally:
            self.try_shell(f"rm -rf {DOWNLOADS}")

    def prove_snapshot(self, read: Result) -> Result:
        choice = self.drill["choice"]
        source = read["file"] if choice["host"] else choice["source"]
        opened = self.open_snapshot(source, environment_id=choice["environment_id"]) if source else Opened({}, "")
        shutil.rmtree(f"{self.unpacked_dir}.drill", ignore_errors=True)
        fetch = read["fetch"] if choice["host"] else opened.fetch
        faults = snapshot_faults(choice["source"], "sso_snapshot", fetch, opened.answer, choice)
        fetched, manifest = {} if fetch["rc"] else json.loads(fetch["stdout"]), {} if faults else opened.answer["manifest"]
        file = {"path": fetched["source"] if choice["host"] and fetched else choice["source"], "made_at": fetched.get("taken_at")}
        parts = {name: manifest.get(name, {}) | file for name in ("database", "secret")}
        return {"test": {"source": file["path"], "read_on": choice["host"] or None, **parts, **describe_test(opened, faults)}}

    def report(self, dump: Result, snapshot: Result) -> Result:
        pairs_dir, wanted, date = self.path("sso_environment_backup_dir"), self.variable("sso_snapshot", ""), self.drill["date"]
        last_recovery = max(pathlib.Path(pairs_dir).glob("recoveries/*.json"), default=None)
        report = drill.build_report(
            date=date,
            environment=str(self.variable("sso_environment")),
            host=self.host,
            dump=dump,
            snapshot=snapshot,
            last_recovery=json.loads(last_recovery.read_bytes()) if last_recovery else {},
        )
        subject = "its newest files" if wanted in ("", "none") else wanted
        text = drill.format_report(report, subject=subject, dump=dump, without_snapshot=self.drill["choice"]["reason"])
        make_directories(directory := self.path("sso_drill_report_dir") or f"{pairs_dir}/drills")
        stem = f"{directory}/{date.replace('-', '').replace(':', '')}"
        for suffix, content in {"json": json.dumps(report, indent=4), "txt": text}.items():
            (path := pathlib.Path(f"{stem}.{suffix}")).touch(mode=0o600)
            path.write_text(f"{content}\n", encoding="utf-8")
        return show_report(self, text, f"RED: this environment could not be recovered from {subject} ({stem}.txt)", report["faults"])

    def prove_pair(self, dump: str, backup_sha256: str) -> Result:
        """Returns the `secret` with this checksum, the `answer` of the proof, and the files that open the backup."""
        secret = next(each for each in files.list_secret_backups(*self.backup_dirs) if each["sha256"] == backup_sha256)
        openers = self.choose_openers(secret["protection"])
        if openers["error"]:
            refuse([f"{openers['error']}. Without it, the role cannot test that the backup opens this dump: provide it, and run this again"])
        opened = self.open_dump(dump, secret["path"], engine=self.variable("sso_database_engine"), protection=secret["protection"])
        return {"secret": secret, "answer": opened.answer, "openers": openers["files"]}
