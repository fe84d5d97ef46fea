"""Upgrades the real previous release to this checkout, and kills site.yml again and again. After each kill, every server must survive a
restart.

The playbook is killed just before a change takes effect. With HOLDFAST_INTERRUPT=all, it is killed after every task that changed something.
"""

from __future__ import annotations

import base64
from collections.abc import Callable

import pytest
from support import admin_key, releases
from support.environment import Environment
from support.interrupts import kill_until_it_finishes
from support.releases import Release
from support.report import Report

pytestmark = [pytest.mark.incremental, pytest.mark.usefixtures("_start_from_the_previous_release")]


@pytest.fixture(scope="module")
def decrypts(env: Environment, _start_from_the_previous_release: None) -> Callable[[str], bool]:
    """Encrypts a value with the previous release. Returns a function that checks a host."""
    where, plaintext = {"application": "kept", "context": "before"}, base64.b64encode(b"kept").decode()
    env.api("m1", "PUT", "/v1/applications/kept", {"enabled": True, "users": ["group:sso-admins"], "fields": []})
    ciphertext = env.api("m1", "POST", "/v1/encrypt", where | {"plaintext": plaintext})["ciphertext"]
    return lambda host: env.api(host, "POST", "/v1/decrypt", where | {"ciphertext": ciphertext})["plaintext"] == plaintext


@pytest.fixture(scope="module", autouse=True)
def old_files(env: Environment, _start_from_the_previous_release: None) -> dict[str, str]:
    """The CA and the passphrase, as the previous release has written them."""
    return read_old_files(env)


def read_old_files(env: Environment) -> dict[str, str]:
    return {name: (env.state / "control" / name).read_text(encoding="utf-8") for name in ("pki/ca.pem", "pki/ca.key", "backup/passphrase")}


def install(env: Environment, release: Release) -> None:
    with env.using(collections=release.collections):
        env.run_playbook("site")


def checksums(env: Environment, link: str) -> dict[str, str]:
    """For each server, one checksum of the path and the files of the installation to which a link in /opt/ssod points."""
    command = f'find "$(readlink /opt/ssod/{link})" -type f ! -name "*.pyc" -exec sha256sum {{}} + | sort | sha256sum'
    return {host: env.ssh(host, command) for host in env.servers}


def running_versions(env: Environment) -> set[str]:
    return {env.server(host)["version"] for host in env.servers}


def test_every_server_decrypts_after_each_kill_and_a_restart(env: Environment, decrypts: Callable[[str], bool], report: Report) -> None:
    before, points = checksums(env, "current"), []
    for point in kill_until_it_finishes(env):
        points.append(point)
        for host in env.servers:
            env.ssh(host, "systemctl restart ssod")
        env.wait_until_healthy()
        assert [host for host in env.servers if not decrypts(host)] == [], point
    report.figures["killed_at"] = points
    assert points
    assert all(env.status(host)["rights"]["checked"] for host in env.servers)
    assert checksums(env, "previous") == before


def test_status_and_ssoctl_show_the_new_build(env: Environment) -> None:
    version = releases.current().version
    assert running_versions(env) == {version}
    assert {env.ssh(host, "ssoctl --version").strip() for host in env.servers} == {version}
    assert version in env.ssh("s1", "ssoctl status")


def test_servers_have_the_ca_of_the_folder_and_the_admin_key_has_its_passphrase(env: Environment, old_files: dict[str, str]) -> None:
    authority = {"pem": old_files["pki/ca.pem"], "key": old_files["pki/ca.key"]}
    assert [host for host in env.servers if admin_key.read_state(env, host)["authorities"] != [authority]] == []
    assert admin_key.read_passphrases(admin_key.key_file(env)) == [old_files["backup/passphrase"].strip()]
    assert read_old_files(env) == old_files


def test_another_run_changes_nothing(env: Environment) -> None:
    assert env.run_playbook("site").changed == 0


def test_another_build_of_the_same_release_is_installed_beside_this_one(env: Environment, tmp_path_factory: pytest.TempPathFactory) -> None:
    other = releases.current().another_build(tmp_path_factory.mktemp("other"))
    before = checksums(env, "current")
    env.ssh("s1", "mkdir /opt/ssod/scripts-of-the-operator")
    install(env, other)
    assert running_versions(env) == {other.version} != {releases.current().version}
    assert checksums(env, "previous") == before
    expected_directories = {release.directory("3.13") for release in (releases.current(), other)}
    assert set(env.host("s1").file("/opt/ssod").listdir()) == {*expected_directories, "current", "previous", "scripts-of-the-operator"}


def test_previous_release_goes_back_and_keeps_the_new_build(env: Environment, previous: Release, decrypts: Callable[[str], bool]) -> None:
    before = checksums(env, "current")
    install(env, previous)
    assert running_versions(env) == {previous.version}
    assert [host for host in env.servers if not decrypts(host)] == []
    assert checksums(env, "previous") == before
    assert all('("ssod"' in env.ssh(host, "ss -Hltnp 'sport = :8200'") for host in env.servers)
