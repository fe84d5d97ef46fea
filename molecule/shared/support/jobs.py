"""Runs playbooks as AWX does: with ansible-runner, each in a new sandbox with an empty home, a read-only project and no package index."""

from __future__ import annotations

import json
import logging
import secrets
import shutil
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import jinja2
import yaml

from .environment import Environment, Run, RunningPlaybook
from .hosts import PROJECT, HostError
from .releases import PARTS

log = logging.getLogger(__name__)
# ansible-runner mounts only the target of a link. So if pyenv has a link to Python, the sandbox needs the directory with that link.
PYTHON = Path(sys.base_prefix).parent if Path(sys.base_prefix).is_symlink() else Path(sys.base_prefix)
PLAYBOOKS = ("site", "status", "promote_master", "rotate_secret", "add_server", "remove_client", "change_passphrase", "backup_environment", "drill")


class Jobs:
    """A project with a copy of the collection and the admin key, and a private directory for each job. A job gets the volume only on request."""

    def __init__(self, environment: Environment, directory: Path) -> None:
        self._environment = environment
        self.project, self.volume, self.private = directory / "project", directory / "volume", directory / "jobs"
        self.collection = self.project / "collections/ansible_collections/holdfast/sso"
        self.key_file, self.archive = self.project / ".holdfast/admin.key", self.project / "ssod-wheels.tar"
        self.vault_password = secrets.token_hex(16)
        self.inventories = [self.project / "groups.yml", environment.state / "inventory.yml", self.project / "variables.yml"]
        for each in (self.collection, self.volume, self.private):
            each.mkdir(parents=True)
        files = subprocess.check_output(["git", "ls-files", "--cached", "--others", "--exclude-standard", *PARTS], cwd=PROJECT)
        subprocess.run(["xargs", "--delimiter=\\n", "cp", "--parents", "--target-directory", self.collection], cwd=PROJECT, input=files, check=True)
        shutil.copy(PROJECT / "inventories/standby/groups.yml", self.project)
        shutil.copy(PROJECT / "ansible.cfg", self.project)
        variables = {"sso_environment": "production", "sso_promotion": "manual", "sso_snapshot_interval": 1, "sso_wheelhouse_archive": self.archive.name}
        self.write("variables.yml", {"all": {"vars": variables | {"sso_admin_key_file": str(self.key_file)}}})
        for name in PLAYBOOKS:
            self.write(f"{name}.yml", [{"import_playbook": f"holdfast.sso.{name}"}])

    def write(self, name: str, document: object) -> None:
        """Add a file to the project."""
        (self.project / name).write_text(yaml.safe_dump(document), encoding="utf-8")

    def make_archive(self, *options: str) -> None:
        """This runs outside of the jobs, where there is a package index."""
        subprocess.run([sys.executable, "roles/server/files/wheelhouse", *options], cwd=self.collection, check=True)
        (self.collection / self.archive.name).rename(self.archive)

    def run_on_workstation(self, playbook: str) -> Run:
        """Run a playbook outside of the sandbox, in an administrator's clone of the project. It has no package index either."""
        env, home = self._environment, self.project.with_name("workstation")
        home.mkdir(exist_ok=True)
        (home / "vault-password").write_text(self.vault_password, encoding="utf-8")
        previous = env.environ
        env.environ = previous | {"HOME": str(home), "HOLDFAST_RUNNER": "false", "PIP_NO_INDEX": "1"}
        try:
            with env.using(inventories=self.inventories, collections=self.project / "collections"):
                return env.run_playbook(playbook, f"--vault-password-file={home}/vault-password", "-e", f"sso_wheelhouse_archive={self.archive}")
        finally:
            env.environ = previous

    def inject_credential(self, credential_type: Path, inputs: dict[str, str]) -> list[str]:
        """Write the files of a custom credential as AWX does, and return the arguments that give a job its extra variables."""
        injectors = yaml.safe_load(credential_type.read_text(encoding="utf-8"))["injectors"]
        names = {}
        for label, template in injectors["file"].items():
            names[label.removeprefix("template.")] = path = self.project / secrets.token_hex(4)
            path.write_text(jinja2.Template(template).render(inputs), encoding="utf-8")
        variables = {name: jinja2.Template(template).render(tower={"filename": names}) for name, template in injectors["extra_vars"].items()}
        self.write("credential.yml", variables)
        return ["-e", f"@{self.project}/credential.yml"]

    def _prepare(self, private: Path, arguments: list[str], has_volume: bool) -> None:
        host = self._environment.variables[self._environment.servers[0]]
        key = Path(host["ansible_ssh_private_key_file"])
        read_only = [sys.prefix, PYTHON, self.project, self._environment.state / "inventory.yml", key, key.with_name("known_hosts")]
        files = {
            "settings": {
                "process_isolation": True,
                "process_isolation_executable": "bwrap",
                "process_isolation_ro_paths": [str(each) for each in read_only],
                "process_isolation_show_paths": [str(self.volume)] if has_volume else [],
            },
            "envvars": {"HOME": str(private / "home"), "JOB_ID": private.name, "PIP_NO_INDEX": "1", "ANSIBLE_NOCOLOR": "1"},
            "passwords": {r"Vault password:\s*?$": self.vault_password},  # AWX answers the prompt in this way
        }
        (private / "home").mkdir(parents=True)
        (private / "env").mkdir()
        for name, document in files.items():
            (private / "env" / name).write_text(json.dumps(document), encoding="utf-8")
        (private / "env/cmdline").write_text(" ".join([*(f"--inventory={each}" for each in self.inventories), *arguments]), encoding="utf-8")

    @contextmanager
    def start(self, playbook: str, *arguments: str, has_volume: bool = False, has_vault: bool = True) -> Iterator[RunningPlaybook]:
        """Start a job. At the end of the context it is killed, together with its sandbox."""
        private = self.private / str(len(list(self.private.iterdir())) + 1)
        self._prepare(private, [*(["--ask-vault-pass"] if has_vault else []), *arguments], has_volume)
        log.info("job %s: %s %s", private.name, playbook, " ".join(arguments))
        command = ["ansible-runner", "run", private, "--project-dir", self.project, "--playbook", f"{playbook}.yml"]
        variables = {"PATH": f"{Path(sys.executable).parent}:/usr/bin", "LC_ALL": "C.UTF-8", "PYTHONUNBUFFERED": "1"}
        with (private / "output").open("w", encoding="utf-8") as out:
            process = subprocess.Popen(command, env=variables, stdin=subprocess.DEVNULL, stdout=out, stderr=subprocess.STDOUT, text=True)
        try:
            yield RunningPlaybook(process, private / "output")
        finally:
            process.kill()
            process.wait()

    def run(self, playbook: str, *arguments: str, succeeds: bool = True, **options: bool) -> Run:
        """Run a job to its end, which must be the expected one."""
        started, began = time.time(), time.monotonic()
        with self.start(playbook, *arguments, **options) as job:
            job.process.wait()
        run = Run(job.process.returncode, job.output, started, time.monotonic() - began)
        log.info("  took %.1f s, exit code %d, changed=%d", run.seconds, run.code, run.changed)
        if (run.code == 0) != succeeds:
            raise HostError(f"{playbook} ended with exit code {run.code}:\n{run.output[-6000:]}")
        return run
