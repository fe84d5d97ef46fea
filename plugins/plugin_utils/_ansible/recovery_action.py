# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""The base of the actions of the role recovery. Each task names a step, which is a method. The steps share the scratch place of a host."""

import base64
import contextlib
import dataclasses
import json
import os
import secrets
import shlex
import time
import typing as t

from ansible import constants as C
from ansible_collections.holdfast.sso.plugins.module_utils._api.polling import poll
from ansible_collections.holdfast.sso.plugins.module_utils._ssod import layout
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.folder_action import SECRET_SECONDS
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.pki_action import PkiAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.failover import master_is_active
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import make_directories, private_file
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.openers import read_openers
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.passphrase_check import extract_check
from ansible_collections.holdfast.sso.plugins.plugin_utils._master.restore import explain_proof
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.locations import full_path
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal
from ansible_collections.holdfast.sso.plugins.plugin_utils._recovery import scratch
from ansible_collections.holdfast.sso.plugins.plugin_utils._recovery.files import PROGRAMS, hash_file, name_unpacked_dir
from ansible_collections.holdfast.sso.plugins.plugin_utils._recovery.snapshot_source import local_file

SSOCTL = f"{layout.CURRENT}/bin/ssoctl"
SCRATCH_SSOCTL = f"{scratch.PLACE}/ssod/current/bin/ssoctl"
PLACE_OPTIONS: Result = {"path": scratch.PLACE, "credentials": scratch.CREDENTIALS, "unit": scratch.UNIT}
MASTER_SECONDS = 120
# The host removes the files of rclone after this time, even if the run was killed. rclone reads them at its start, so a download may take longer.
RCLONE_SECONDS = 600


class StepError(Exception):
    """Ends a step with this failed result."""

    def __init__(self, result: Result) -> None:
        super().__init__(result.get("msg"))
        self.result = result


def refuse(reasons: t.Iterable[str], heading: str = "refused") -> None:
    """End the step if there is a reason. Empty ones do not count."""
    if given := [each for each in reasons if each]:
        raise StepError(refusal(given, heading))


def require(result: Result) -> Result:
    if result.get("failed"):
        raise StepError(result)
    return result


@dataclasses.dataclass(frozen=True)
class Opened:
    """The answer of sso-prove has `proof`, or the reason in `refused` or `missing`. `fetch` is the result of `ssoctl snapshot fetch`."""

    answer: Result
    protection: str
    carry_seconds: float = 0
    fetch: Result = dataclasses.field(default_factory=dict)


class RecoveryAction(PkiAction):
    """The option `step` names the method that runs. The other options are its arguments."""

    def read_options(self) -> Result:
        return dict(self._task.args)

    def act(self, options: Result) -> Result:
        # A step writes only to temporary places in check mode. No diff may show a file.
        self.is_check_mode, self._task.check_mode, self._task.diff = self._task.check_mode, False, False
        try:
            return dict(getattr(self, options.pop("step"))(**options))
        except StepError as error:
            return error.result
        finally:
            self._task.check_mode = self.is_check_mode

    def path(self, variable: str) -> str:
        return full_path(self.variable(variable))

    def result_of(self, host: str, name: str) -> Result:
        return dict(self._templar.template(self.variables["hostvars"][host].get(name)) or {})

    @property
    def unpacked_dir(self) -> str:
        return name_unpacked_dir(C.DEFAULT_LOCAL_TMP, self.places.backup_dir)

    def run_task(self, action: str, **arguments: t.Any) -> Result:
        """Run another action, which must succeed. Its files must not pass through our temporary directory, nor ours through its own.

        A secret passes only through memory, which is too small for a dump.
        """
        shell = self._connection._shell
        remote_tmp = shell.get_option("remote_tmp")
        self._remove_tmp_path(shell.tmpdir)
        shell.tmpdir = None
        try:
            return require(self._keep(self.run_nested(action, arguments, self.variables, self._connection)))
        finally:
            shell.set_option("remote_tmp", remote_tmp)
            shell.tmpdir = None

    def try_shell(self, script: str, stdin: str | None = None) -> Result:
        """The `rc`, `stdout` and `stderr` of a script, which ends at its first error."""
        arguments = {"cmd": f"set -eu\n{script}", "_uses_shell": True, "chdir": "/", "stdin": stdin}
        done = self._keep(self._execute_module("ansible.legacy.command", arguments, task_vars=self.variables))
        if "stdout" not in done:
            raise StepError(done)
        return {name: done[name] for name in ("rc", "stdout", "stderr")}

    def shell(self, script: str, failure: str) -> str:
        done = self.try_shell(script)
        if done["rc"]:
            refuse([done["stderr"].strip() or done["stdout"].strip() or f"status {done['rc']}"], f"{failure} on {self.host}")
        return str(done["stdout"])

    def try_ssoctl(self, *arguments: str) -> Result:
        return self.try_shell(shlex.join(["/usr/sbin/runuser", "-u", self.operator_of(self.host), "--", SSOCTL, *arguments]))

    def upload(self, source: str, dest: str, owner: str = "root") -> None:
        self.run_task("ansible.legacy.copy", src=source, dest=dest, owner=owner, mode="0600")

    def write(self, text: str, dest: str, owner: str = "root") -> None:
        self.run_task("ansible.legacy.copy", content=text, dest=dest, owner=owner, mode="0600")

    def download(self, source: str, directory: str) -> list[str]:
        """Copy a file, or the files of a directory, to the control node. Returns their paths there.

        They pass through a directory of the login user. With `become`, Ansible would read each whole file into memory.
        """
        make_directories(directory)
        place = f"/var/tmp/holdfast-{secrets.token_hex(8)}.snapshot"  # noqa: S108  mkdir refuses a name that exists
        made = self._low_level_execute_command(f"mkdir -m 700 {place}", sudoable=False)
        refuse([f"{place} cannot be made on {self.host}: {made['stderr']}" if made["rc"] else ""])
        script = f"""
            find {shlex.quote(source)} -type f -exec cp --target-directory={place} {{}} +
            chown --recursive --reference={place} {place}
            find {place} -type f -exec sha256sum {{}} +
        """
        try:
            copies = []
            for checksum, path in (line.split(maxsplit=1) for line in self.shell(script, f"{source} cannot be read").splitlines()):
                copies.append(copy := os.path.join(directory, os.path.basename(path)))
                self._connection.fetch_file(path, copy)
                os.chmod(copy, 0o600)
                refuse([f"{copy} differs from its original on {self.host}: run this again" if hash_file(copy) != checksum else ""])
            return copies
        finally:
            self._low_level_execute_command(f"rm -rf {place}")

    def wait_for_master(self) -> str:
        """The name of the master, as soon as it acts."""
        for _unused in poll(MASTER_SECONDS, 1):
            if master_is_active((info := self.ask("server_info")).get("environment")):
                return str(info["environment"]["master"])
        state = info["server"]["sentence"] if "server" in info else info.get("msg")
        raise StepError(refusal([f"{self.host} says: {state}"], "no server acts as the master. See `ssoctl status`, and run this again"))

    def restore_secret(self, path: str, protection: str = "") -> Result:
        openers = self.choose_openers(protection)
        refuse([openers["error"]], f"the backup was not restored on {self.host}")
        restored = self.run_task("holdfast.sso._restore", backup={"file": path, "exists": True, "openers": openers})
        if pruned := restored["restored"].get("left_out_key_ids"):
            self._display.warning(
                f"the restore leaves out these secrets of the backup, because they are pruned: {', '.join(pruned)}. To undo a prune, see"
                " docs/operations/rotation.md"
            )
        return restored

    def make_scratch(self, ledgers: str = "", *, needs_ssod: bool = True) -> str:
        """Make an empty scratch place. Returns the path of an ssoctl that can open a backup there."""
        programs = {name: (PROGRAMS / name).read_text(encoding="utf-8") for name in ("sso-prove", "sso-dump-kind")}
        made = require(self.call("_scratch_place", caller=None, programs={**programs, "ledger.json": ledgers}, **PLACE_OPTIONS))
        if made["has_ssod"] or not needs_ssod:
            return SSOCTL
        self._install_ssod()
        return SCRATCH_SSOCTL

    def remove_scratch(self) -> None:
        require(self.call("_scratch_place", caller=None, state="absent", **PLACE_OPTIONS))

    @contextlib.contextmanager
    def scratch_place(self, ledgers: str = "", *, needs_ssod: bool = True) -> t.Iterator[str]:
        try:
            yield self.make_scratch(ledgers, needs_ssod=needs_ssod)
        finally:
            self.remove_scratch()

    def _install_ssod(self) -> None:
        platform = self.run_task("holdfast.sso.host_state", distribution=self.variable("sso_distribution"))["host"]["platform"]
        install_from = self.variable("sso_install_from")
        built = self.run_task(
            "holdfast.sso._wheelhouse",
            platforms=[platform],
            cache=self.variable("sso_wheelhouse"),
            python=self.variable("sso_wheelhouse_python"),
            archive=self.path("sso_wheelhouse_archive"),
            with_dependencies=install_from != "index",
        )
        if platform["lacks_python"]:
            manager, names = platform["os"]["package_manager"], platform["os"]["python_packages"]
            if self.is_check_mode:
                way_out = f"run `{manager} install {' '.join(names)}` there, or run this without --check"
                refuse([f"{self.host} needs a Python for ssod to open the snapshot, and --check installs nothing: {way_out}"])
            self.run_task("holdfast.sso._packages", names=names, manager=manager)
        self.run_task(
            "holdfast.sso._ssod_install",
            build=built["wheelhouses"][platform["wheelhouse"]],
            platform=platform,
            found={},
            root=f"{scratch.PLACE}/ssod",
            install_from=install_from,
            index_url=self.variable("sso_index_url", ""),
        )

    def give_openers(self, openers: Result, backup: bytes) -> None:
        """The copies expire, so call this just before each unit. `backup` is the beginning of the age file that they must open."""
        for content, name in zip(read_openers(self.files, openers, extract_check(backup)), scratch.name_openers(openers), strict=True):
            with private_file(content) as source:
                self.run_task("holdfast.sso._secret_copy", src=source, dest=f"{scratch.CREDENTIALS}/{name}", owner="root", lifetime=SECRET_SECONDS)

    def give_remotes(self, sources: t.Sequence[str]) -> None:
        """Let this host read those of the sources that are remotes of rclone."""
        if not scratch.has_remote(sources):
            return
        config = self.path("sso_snapshot_rclone_config")
        files = self.run_task("holdfast.sso._rclone_files", config=config, may_lack_files=True)["paths"]
        # With a slash at its end, the directory is made.
        for source, dest in {config: "rclone.conf", **dict.fromkeys(files, "rclone.d/")}.items():
            self.run_task("holdfast.sso._secret_copy", src=source, dest=f"{scratch.CREDENTIALS}/{dest}", owner="root", lifetime=RCLONE_SECONDS)
        self.shell(scratch.GET_RCLONE, "rclone is missing")

    def open_dump(self, dump: str, secret: str, *, engine: str, protection: str = "", ledgers: str = "", keeps_files: bool = False) -> Opened:
        """Prove that the backup decrypts the dump. With `keeps_files`, `unpacked_dir` gets the dump as a file of SQLite."""
        with self.scratch_place(ledgers) as ssoctl:
            began = time.monotonic()
            self.upload(dump, f"{scratch.PLACE}/dump")
            self.upload(secret, f"{scratch.PLACE}/secret.age")
            return self._prove(
                f"{scratch.PLACE}/dump", engine=engine, ssoctl=ssoctl, protection=protection, secret=secret, keeps_files=keeps_files, began=began
            )

    def open_snapshot(self, source: str, *, environment_id: str = "", protection: str = "", ledgers: str = "", keeps_files: bool = False) -> Opened:
        """Prove that a snapshot of the control node, of this host or of a remote opens. By default, the snapshot says what opens it."""
        with self.scratch_place(ledgers) as ssoctl:
            began = time.monotonic()
            if file := local_file(source):
                self.upload(str(file), source := f"{scratch.PLACE}/given/{file.name}")
            self.give_remotes([source])
            options = [f"--output={scratch.PLACE}/fetched", *([f"--environment-id={environment_id}"] if environment_id else [])]
            fetch = self.try_shell(scratch.snapshot_command(ssoctl, "fetch", *options, sources=[source]))
            if fetch["rc"]:
                return Opened({"refused": fetch["stderr"]}, protection, fetch=fetch)
            fetched = json.loads(fetch["stdout"])
            protection = protection or fetched["protection"]
            if missing := self.choose_openers(protection)["error"]:
                return Opened({"missing": missing}, protection, fetch=fetch)
            opened = self._prove(fetched["file"], engine="snapshot", ssoctl=ssoctl, protection=protection, secret="", keeps_files=keeps_files, began=began)
            return dataclasses.replace(opened, fetch=fetch)

    def _read_identity(self, snapshot: str) -> bytes:
        """Return the age file in line 2 of a snapshot, which its passphrase opens."""
        return base64.b64decode(json.loads(self.run_script(f"sed -n '2{{p;q}}' {shlex.quote(snapshot)}"))["identity"] or "")

    def _prove(self, file: str, *, engine: str, ssoctl: str, protection: str, secret: str, keeps_files: bool, began: float) -> Opened:  # noqa: PLR0913
        openers = self.choose_openers(protection)
        self.give_openers(openers, self.files.read(secret) if secret else self._read_identity(file))
        carry_seconds = round(time.monotonic() - began, 2)
        command = scratch.proof_command(openers, file=file, engine=engine, ssoctl=ssoctl, sample=int(self.variable("sso_drill_sample")))
        done = self.try_shell(f"mkdir -m 700 {scratch.PLACE}/unpacked\n{command}" if keeps_files else command)
        if done["rc"]:
            cause = (done["stderr"] or done["stdout"]).strip()
            answer = {"refused": f"the proof did not run on {self.host} (status {done['rc']}; journalctl -u {scratch.UNIT} there says more): {cause}"}
        else:
            answer = json.loads(done["stdout"])
        if keeps_files and "proof" in answer:
            self.download(f"{scratch.PLACE}/unpacked", self.unpacked_dir)
        return Opened(dict(explain_proof(proof=answer, openers=openers, backup=secret)), protection or self.default_protection, carry_seconds)
