"""The servers take over the folder of release 0.5.0, as docs/operations/upgrade.md describes. Three administrators have a copy of it.

Carol's copy is old. Alice's is encrypted with ansible-vault: she handles an incident, and then upgrades. Bob gets the admin key from her.
"""

from __future__ import annotations

import re
import shutil
import signal
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import NamedTuple

import pytest
from support import admin_key
from support.admin_key import DIRECTORY
from support.administrators import run_on_control_node
from support.environment import Environment
from support.releases import Release
from support.waiting import wait_for

pytestmark = [pytest.mark.incremental, pytest.mark.order(1)]
CRL = "/etc/postgresql/tls/revoked.crl"
REMAINING = ["m1", "m2"]
# A run locks the directory before it writes there. This prints the process that waits for the lock.
FIND_WRITER = f'for each in $(pgrep --exact flock); do [ "$(readlink /proc/$each/cwd)" != {DIRECTORY} ] || echo $each; done'


@dataclass(frozen=True)
class Administrator:
    env: Environment
    home: Path

    @property
    def folder(self) -> Path:
        return self.home / ".config/holdfast" / self.env.name

    @property
    def key(self) -> Path:
        return self.folder / "admin.key"

    @property
    def vault_password(self) -> Path:
        return self.home / "vault-password"

    @contextmanager
    def working(self) -> Iterator[list[str]]:
        """Playbooks run on this person's laptop. They need the options that this yields, because the inventory names another folder."""
        places = f"sso_admin_key_file={self.key} sso_pki_dir={self.folder}/pki sso_backup_dir={self.folder}/backup"
        with self.env.at_home(self.home):
            yield ["-e", places, *([f"--vault-password-file={self.vault_password}"] if self.vault_password.exists() else [])]

    def run_vault(self, arguments: str) -> None:
        code, output = run_on_control_node(self.env, f"cd {self.folder} && ansible-vault {arguments} --vault-password-file={self.vault_password}")
        assert code == 0, output


class Team(NamedTuple):
    """The `passphrases` are those of the newest folder, the present one first. `serial` is that of the first certificate of s1."""

    alice: Administrator
    bob: Administrator
    carol: Administrator
    passphrases: list[str]
    serial: str


@pytest.fixture(scope="module")
def team(env: Environment, previous: Release, _start_from_the_previous_release: None, tmp_path_factory: pytest.TempPathFactory) -> Team:
    """The environment's own folder stays as release 0.5.0 leaves it, for the way back."""
    # Earlier tests have upgraded. The page asks for these steps if 0.5.0 changes the passphrase after that.
    for host in env.servers:
        env.ssh(host, f"rm -rf {DIRECTORY}")
    admin_key.key_file(env).unlink(missing_ok=True)
    # Release 0.5.0 still remembers the restore of an earlier test, which the new release has repaired.
    env.ssh(env.master(), "ssoctl database repair --newer-rows restore")

    alice, bob, carol = (Administrator(env, tmp_path_factory.mktemp(name)) for name in ("alice", "bob", "carol"))
    shutil.copytree(env.state / "control", carol.folder)
    with env.using(collections=previous.collections):
        run = env.run_playbook("change_passphrase", check=False)  # its last step fails after an upgrade: 0.5.0 makes no snapshot of a newer schema
    assert "Report, and fail if a place has no snapshot for the new passphrase" in run.text, run.output[-3000:]
    for each in (alice, bob):
        shutil.copytree(env.state / "control", each.folder)
    alice.vault_password.write_text("of the vault", encoding="utf-8")
    alice.run_vault("encrypt pki/ca.key backup/passphrase*")
    serial = env.ssh("s1", "openssl x509 -noout -serial -in /etc/ssod/tls/server.pem").strip().removeprefix("serial=")
    return Team(alice, bob, carol, admin_key.list_passphrases(env), serial)


@pytest.fixture
def _without_s1(env: Environment, write_inventory: Callable[..., Path]) -> Iterator[None]:
    with env.using(inventories=[*env.inventories[:-1], write_inventory("without-s1", {}, sso_database=["m1"], sso_master=["m1"], sso_standbys=["m2"])]):
        yield


def list_revoked(env: Environment) -> list[str]:
    return re.findall(r"Serial Number: (\w+)", env.ssh("m1", f"openssl crl -noout -text -in {CRL}"))


def list_servers_with_state(env: Environment) -> list[str]:
    return [host for host in env.servers if env.host(host).file(f"{DIRECTORY}/state").exists]


def list_key_files(administrator: Administrator) -> list[str]:
    return sorted(path.name for path in administrator.folder.glob("admin.key*"))


def kill_site_before_it_writes_to(env: Environment, host: str, options: list[str]) -> None:
    """One task writes to all servers, so a lock holds it at this one. Only with SIGTERM does Ansible also end the worker of that task."""
    env.ssh(host, f"mkdir -p {DIRECTORY} && systemd-run --collect --unit=hold flock {DIRECTORY} sleep infinity")
    with env.start_playbook("site", *options, stop=signal.SIGTERM) as playbook:
        playbook.wait_for_output("PLAY [Run the SSO database]")
        writer = wait_for(lambda: env.ssh(host, FIND_WRITER).strip() or playbook.require_running(), f"the run is about to write to {host}")
    env.ssh(host, f"kill {writer}; systemctl stop hold")


def test_old_folder_is_refused(env: Environment, team: Team) -> None:
    with team.carol.working() as options:
        refusal = env.run_failing_playbook("site", *options)
    expected = ("this folder is older than the environment", f"{team.carol.folder}/backup/passphrase does not open the newest backup", "git pull")
    assert [each for each in expected if each not in refusal.text] == []
    assert (refusal.changes, list_key_files(team.carol), list_servers_with_state(env)) == ([], [], [])


def test_server_is_removed_from_the_folder_while_another_one_is_off(env: Environment, team: Team) -> None:
    env.power("off", "m2")
    with team.alice.working() as options:
        run = env.run_playbook("remove_server", "-e", "sso_removed_server=s1 sso_rotate=no", *options)
    env.boot("m2")
    env.wait_until_healthy(REMAINING)
    assert f"the servers have not taken over the folder {team.alice.folder} yet: m2" in run.text
    assert team.serial in list_revoked(env)
    assert (list_key_files(team.alice), list_servers_with_state(env)) == ([], [])


@pytest.mark.usefixtures("_without_s1")
@pytest.mark.parametrize(("host", "with_state"), [("m1", []), ("m2", ["m1"])], ids=["no server has the state", "one server has it"])
def test_killed_takeover_leaves_no_admin_key(env: Environment, team: Team, host: str, with_state: list[str]) -> None:
    with team.alice.working() as options:
        kill_site_before_it_writes_to(env, host, options)
    assert (list_key_files(team.alice), list_servers_with_state(env)) == (["admin.key.new"], with_state)


@pytest.mark.usefixtures("_without_s1")
def test_next_run_completes_it_and_encrypts_the_key(env: Environment, team: Team) -> None:
    with team.alice.working() as options:
        run = env.run_playbook("site", *options)
    assert f"THE ADMIN KEY WAS MADE: {team.alice.key}" in run.text
    assert (list_key_files(team.alice), list_servers_with_state(env)) == (["admin.key"], REMAINING)
    assert team.alice.key.read_bytes().startswith(b"$ANSIBLE_VAULT;")


def test_newest_folder_is_no_longer_enough(env: Environment, team: Team) -> None:
    with team.bob.working() as options:
        refusal = env.run_failing_playbook("site", *options)
    assert (f"this control node lacks its admin key: {team.bob.key}" in refusal.text, refusal.changes) == (True, [])


def test_key_has_all_passphrases_and_opens_the_ca(env: Environment, team: Team) -> None:
    team.alice.run_vault(f"decrypt admin.key --output={team.bob.key}")
    assert admin_key.read_passphrases(team.bob.key) == team.passphrases
    for host in REMAINING:
        (authority,) = admin_key.open_state(env.ssh_bytes(host, f"cat {DIRECTORY}/state"), team.bob.key)["authorities"]
        assert authority["key"] == (team.bob.folder / "pki/ca.key").read_text(encoding="utf-8")


def test_key_alone_adds_the_server_again_and_keeps_its_revocation(env: Environment, team: Team) -> None:
    for name in ("pki", "backup"):
        shutil.rmtree(team.bob.folder / name)
    with team.bob.working() as options:
        env.run_playbook("add_server", "-e", "sso_new_server=s1", *options)
    env.wait_until_healthy()
    assert list_servers_with_state(env) == env.servers
    assert env.ssh("s1", "cat /etc/ssod/tls/ca.pem") == (env.state / "control/pki/ca.pem").read_text(encoding="utf-8")
    assert team.serial in list_revoked(env)


def test_previous_release_goes_back_with_its_folder_and_the_new_revocations(env: Environment, previous: Release, team: Team) -> None:
    (env.state / "control/pki/ca.crl").write_bytes(env.ssh_bytes("m1", f"cat {CRL}"))
    with env.using(collections=previous.collections):
        env.run_playbook("site")
    env.wait_until_healthy()
    assert {env.server(host)["version"] for host in env.servers} == {previous.version}
    assert team.serial in list_revoked(env)
