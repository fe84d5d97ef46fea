"""Changes how the servers encrypt the keyring on their disks: the master with a PKCS#11 token, the standby with a TPM2. A server that
cannot become the master gets a sealed cache.

Token and TPM2 are software on the hosts. The PIN is passed through a pipe, because the test reports a secret on any command line as a leak.
"""

from __future__ import annotations

import json
import secrets
import threading
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest
from support.environment import Environment
from support.leaks import LeakSearch
from support.people import Person
from support.report import Report
from support.waiting import wait_for

pytestmark = pytest.mark.incremental
PIN = f"pin-{secrets.token_hex(8)}"
TOKEN = {
    "sso_sealing_provider": "pkcs11",
    "sso_sealing_token_module": "/usr/lib/softhsm/libsofthsm2.so",
    "sso_sealing_token_label": "holdfast",
    "sso_sealing_pin_file": "/srv/token-pin",
    "sso_sealing_token_groups": ["softhsm"],
    "sso_sealing_token_paths": ["/var/lib/softhsm/tokens"],
}
SEALING_VARIABLES: dict[str, dict[str, Any]] = {"m1": TOKEN, "m2": {"sso_sealing_with_key": "tpm2"}, "s1": {"sso_sealed_cache_max_age": "8h"}}
NAMES = {"m1": "pkcs11", "m2": "sealing-key-tpm2", "s1": "sealing-key"}
KEYS = "ls /etc/ssod | grep -E '^(sealing|token)' | sort | xargs"
SEALING_FILES = {"m1": "sealing-pin.cred token.toml", "m2": "sealing-key-tpm2.cred", "s1": "sealing-key.cred"}

# SoftHSM's own tool reads a PIN only from a terminal or an argument. So the token is created with a public PIN, which is then replaced.
MAKE_TOKEN = """\
set -eu
umask 077
cat > /srv/token-pin
softhsm2-util --init-token --free --label holdfast --pin first-pin --so-pin first-pin >/dev/null
/opt/ssod/current/bin/python -c '
import pkcs11
token = pkcs11.lib("/usr/lib/softhsm/libsofthsm2.so").get_token(token_label="holdfast")
token.open(rw=True, user_pin="first-pin").set_pin("first-pin", open("/srv/token-pin").read().strip())
'
chmod -R g+rwX /var/lib/softhsm/tokens
"""
# systemd does not find a TPM2 that listens on a port. So two programs need its address: PID 1, which decrypts, and systemd-creds, which
# encrypts. A script sets it for systemd-creds, because Ansible's existing connection would not notice a change of /etc/environment.
MAKE_TPM2 = """\
set -eu
device=swtpm:host=127.0.0.1,port=2321
mkdir -p /var/lib/swtpm /etc/systemd/system.conf.d
printf '[Unit]\\nDefaultDependencies=no\\nBefore=ssod.service\\n[Service]\\nExecStart=/usr/bin/swtpm socket --tpm2 --tpmstate dir=/var/lib/swtpm \
--server type=tcp,port=2321 --ctrl type=tcp,port=2322 --flags not-need-init,startup-clear\\n[Install]\\nWantedBy=multi-user.target\\n' \
> /etc/systemd/system/swtpm.service
printf '[Manager]\\nManagerEnvironment=SYSTEMD_TPM2_DEVICE=%s\\n' $device > /etc/systemd/system.conf.d/tpm.conf
printf '#!/bin/sh\\nSYSTEMD_TPM2_DEVICE=%s exec /usr/bin/systemd-creds "$@"\\n' $device > /usr/local/bin/systemd-creds
chmod 0755 /usr/local/bin/systemd-creds
systemctl daemon-reload
systemctl enable --quiet --now swtpm.service
"""


@pytest.fixture(scope="module", autouse=True)
def _token_and_tpm2(env: Environment, store: dict[str, str], leak_search: LeakSearch) -> None:
    leak_search.secrets["the token's PIN"] = PIN.encode()
    env.ssh("m1", MAKE_TOKEN, stdin=f"{PIN}\n".encode())
    env.ssh("m2", MAKE_TPM2)


def options(env: Environment, *hosts: str) -> list[str]:
    """The options of site.yml that change the sealing of these hosts."""
    inventory = env.state / "sealing.yml"
    inventory.write_text(json.dumps({"all": {"hosts": {host: SEALING_VARIABLES[host] for host in hosts}}}))
    return ["-vvv", "--diff", "-i", str(inventory)]


def test_check_mode_predicts_the_change_and_makes_no_key(env: Environment) -> None:
    before = {host: env.ssh(host, KEYS) for host in SEALING_VARIABLES}
    assert env.run_playbook("site", "--check", *options(env, "m1", "m2")).changed > 0
    assert {host: env.ssh(host, KEYS) for host in SEALING_VARIABLES} == before


def test_sealing_with_which_ssod_would_not_start_is_refused(env: Environment) -> None:
    fingerprint = "systemctl show --property MainPID ssod; systemctl cat ssod; cat /etc/ssod/ssod.toml"
    before = env.ssh("m1", fingerprint)
    run = env.run_failing_playbook("site", *options(env, "m1"), "-e", "sso_sealing_token_groups=misspelt")
    assert "systemd cannot start a unit with" in run.text and "SupplementaryGroups=misspelt" in run.text
    assert env.ssh("m1", fingerprint) == before


def test_plain_server_decrypts_while_the_masters_change_their_sealing(env: Environment, decrypts: Callable[[str], bool], report: Report) -> None:
    done = threading.Event()

    def read_until_done() -> list[bool]:
        results = []
        while not done.wait(0.2):
            results.append(decrypts("s1"))
        return results

    with ThreadPoolExecutor(1) as pool:
        reader = pool.submit(read_until_done)
        try:
            env.run_playbook("site", *options(env, "m1", "m2"))
        finally:
            done.set()
    report.figures["decrypted_while_the_sealing_changed"] = len(reader.result())
    assert set(reader.result()) == {True}


def test_sealed_cache_is_added_once_and_the_pin_file_is_no_longer_needed(env: Environment) -> None:
    env.ssh("m1", "rm /srv/token-pin")
    assert env.run_playbook("site", *options(env, *SEALING_VARIABLES)).changed > 0
    assert env.run_playbook("site", *options(env, *SEALING_VARIABLES)).changed == 0


@pytest.mark.parametrize("name", SEALING_VARIABLES)
def test_copy_is_sealed_with_the_new_key_and_the_old_key_is_deleted(name: str, env: Environment, decrypts: Callable[[str], bool]) -> None:
    sealing = env.server(name)["sealing"]
    assert (sealing["key"], sealing["sealed_under"], sealing["problem"]) == (NAMES[name], NAMES[name], None)
    assert env.host(name).check_output(KEYS) == SEALING_FILES[name]
    assert decrypts(name)


def test_standby_opens_its_key_after_an_update_of_secure_boot(env: Environment, decrypts: Callable[[str], bool]) -> None:
    """The firmware measures the lists of Secure Boot into PCR 7."""
    env.ssh("m2", f"tpm2_pcrextend --tcti swtpm:host=127.0.0.1,port=2321 7:sha256={'ab' * 32}")
    env.ssh("m2", "systemctl restart ssod")
    wait_for(lambda: decrypts("m2"), "m2 decrypts")


@pytest.mark.usefixtures("master_off")
def test_servers_restart_without_the_master_and_decrypt(env: Environment, alice: Person, decrypts: Callable[[str], bool]) -> None:
    for host in ("m2", "s1"):
        env.ssh(host, "systemctl restart ssod")
        wait_for(lambda host=host: decrypts(host), f"{host} decrypts")
    assert env.server("s1")["sealing"]["cache"]["used_until"]
    refusal = alice.send("s1", "POST", "/v1/encrypt", {"application": "files", "context": "c", "plaintext": "dg=="})
    assert (refusal.status, refusal.problem) == (503, "master-lost")
