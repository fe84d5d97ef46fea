"""A restart changes the key that seals the keyring, for example to a token. A plain server with a cache works without its master.
Tested with real processes and SoftHSM.
"""

from __future__ import annotations

import signal
import subprocess
from collections.abc import Callable
from pathlib import Path

import pytest
from crashing import CrashTrigger
from servers import Fleet, Server
from softhsm import MODULE, PIN, SoftHsm
from waiting import LIMIT, wait_for

EMPTY = {"application": "app", "context": "context", "plaintext": ""}
TPM = 'provider = "systemd-creds"\ncredential = "sealing-key-tpm2"'


@pytest.fixture
def hsm(tmp_path: Path) -> SoftHsm:
    made = SoftHsm(tmp_path)
    made.create_token("holdfast")
    return made


def write_credentials(server: Server, **credentials: bytes) -> None:
    """Write the files that systemd would put into a service's directory of credentials. `_` stands for `-`."""
    directory = server.root / "credentials"
    directory.mkdir(exist_ok=True)
    for name, content in credentials.items():
        (directory / name.replace("_", "-")).write_bytes(content)
    server.environment["CREDENTIALS_DIRECTORY"] = str(directory)


def use_token(server: Server, hsm: SoftHsm, label: str = "holdfast") -> None:
    """Configure the server to use the token for sealing, and give it the PIN."""
    token = hsm.describe(server.root / "token.toml", label, f"holdfast {server.name}")
    server.configure("sealing", f'provider = "pkcs11"\ntoken = "{token}"')
    server.environment |= hsm.environment
    if (
        "CREDENTIALS_DIRECTORY" not in server.environment
        or not Path(server.environment["CREDENTIALS_DIRECTORY"], "sealing-pin").exists()
    ):
        write_credentials(server, sealing_pin=PIN.encode() + b"\n")


def restart(server: Server) -> dict[str, object]:
    """The server's sealing after a restart without contact to other servers."""
    server.stop()
    server.start()
    sealing: dict[str, object] = server.status()["sealing"]
    return sealing


def sealing_state(server: Server) -> tuple[object, object]:
    sealing = server.status()["sealing"]
    return sealing["key"], sealing["sealed_under"]


def test_sealing_key_changes_with_a_restart(fleet: Callable[..., Fleet], hsm: SoftHsm) -> None:
    """From a file to a credential, to a token, and back. Each start opens the copy from before, and then the old key can be
    deleted.
    """
    (m1,) = fleet("m1").servers
    ciphertext = m1.encrypt(b"value")
    assert sealing_state(m1) == ("file", "file")

    write_credentials(m1, sealing_key_tpm2=b"t" * 32)
    m1.configure("sealing", TPM)
    assert restart(m1)["sealed_under"] == "sealing-key-tpm2"
    (m1.root / "sealing.key").unlink()
    use_token(m1, hsm)
    assert restart(m1)["sealed_under"] == "pkcs11"
    (m1.root / "credentials" / "sealing-key-tpm2").unlink()
    assert restart(m1) == {"key": "pkcs11", "sealed_under": "pkcs11", "problem": None, "cache": None}
    assert m1.decrypt(ciphertext) == b"value"

    write_credentials(m1, sealing_key=b"h" * 32)
    m1.configure("sealing", f'provider = "systemd-creds"\ntoken = "{m1.root}/token.toml"')
    assert restart(m1)["sealed_under"] == "sealing-key"
    (m1.root / "token.toml").unlink()
    hsm.remove_tokens()
    assert restart(m1)["sealed_under"] == "sealing-key"
    wait_for(lambda: m1.status()["can_encrypt"], "m1 is the master again")
    assert m1.decrypt(ciphertext) == b"value"


def test_interrupted_change_of_the_sealing_completes_at_the_next_start(fleet: Callable[..., Fleet], tmp_path: Path) -> None:
    """The server is killed just before or after it seals its copy with the new key. Afterwards it can open the copy, with the
    configuration of either key.
    """
    (m1,) = fleet("m1").servers
    ciphertext = m1.encrypt(b"value")
    write_credentials(m1, sealing_key_tpm2=b"t" * 32)
    fuse = CrashTrigger(tmp_path)
    m1.environment["FUSE"] = str(tmp_path)
    m1.program = (str(Path(__file__).parents[1] / "support" / "crashing.py"),)
    file, tpm2 = 'provider = "file"', "sealing-key-tpm2"
    for new, moment, next_start, key in (
        (TPM, "before", TPM, tpm2),
        (file, "before", TPM, tpm2),
        (file, "after", TPM, tpm2),
        (file, "after", file, "file"),
    ):
        m1.stop()
        m1.configure("sealing", new)
        fuse.arm(1 if moment == "before" else 2)
        m1.start(wait=False)
        assert m1.process is not None
        assert m1.process.wait(LIMIT) == -signal.SIGKILL
        assert fuse.changes[-1] == f"{moment} the sealed copy is written"
        fuse.disarm()
        m1.stop()
        m1.configure("sealing", next_start)
        m1.start()
        assert sealing_state(m1) == (key, key)
        assert m1.decrypt(ciphertext) == b"value"


def test_copy_keeps_its_old_sealing_while_the_token_is_missing(fleet: Callable[..., Fleet], hsm: SoftHsm) -> None:
    """The copy stays sealed with the old key, and the status contains the reason. When the token is available, the next check seals
    with it.
    """
    m1, m2 = fleet("m1", "m2").servers
    hsm.remove_tokens()
    use_token(m2, hsm)
    sealing = restart(m2)
    assert (sealing["key"], sealing["sealed_under"]) == ("pkcs11", "file")
    assert "the token 'holdfast' is not there" in str(sealing["problem"])
    assert "the token 'holdfast' is not there" in m2.status()["sentence"]
    wait_for(lambda: m2.status()["can_encrypt"], "m2 is attached all the same")
    hsm.restore_tokens()
    wait_for(lambda: sealing_state(m2) == ("pkcs11", "pkcs11"), "m2 has sealed with the token")
    assert m2.status()["sealing"]["problem"] is None

    # If the token is missing at a start, the server has no keyring of its own but gets the master's. It can become the master only
    # with the token.
    hsm.remove_tokens()
    (m2.root / "sealing.key").unlink()
    m1.stop()
    assert "is not there" in str(restart(m2)["problem"])
    assert m2.status()["key_id"] is None
    m1.start()
    wait_for(lambda: m2.status()["can_encrypt"], "m2 is attached")
    assert any("the token 'holdfast' is not there" in reason for reason in m2.status()["unfit"])
    hsm.restore_tokens()
    wait_for(lambda: m2.status()["unfit"] == [], "m2 is fit again")
    m1.stop()
    restart(m2)
    assert m2.status()["can_decrypt"]


def test_refused_pin_is_reported_and_not_retried(fleet: Callable[..., Fleet], hsm: SoftHsm) -> None:
    """Reading the status tries to seal, but does not use the PIN again. The right PIN is used at the next start."""
    m1, m2 = fleet("m1", "m2").servers
    write_credentials(m2, sealing_pin=b"wrong-pin")
    use_token(m2, hsm)
    assert "refuses the PIN" in str(restart(m2)["problem"])
    # With another attempt, the reason would change.
    hsm.remove_tokens()
    for _ in range(3):
        assert "refuses the PIN" in m2.status()["sealing"]["problem"]
        m2.ok("POST", "/v1/refresh", {})
    assert m2.status()["sealing"]["sealed_under"] == "file"
    assert m2.status()["can_encrypt"]
    hsm.restore_tokens()
    write_credentials(m2, sealing_pin=PIN.encode())
    restart(m2)
    assert sealing_state(m2) == ("pkcs11", "pkcs11")
    for log in (m1.log, m2.log):
        assert PIN not in log.read_text()
        assert "wrong-pin" not in log.read_text()


def test_sealed_copy_does_not_open_without_the_token(fleet: Callable[..., Fleet], hsm: SoftHsm) -> None:
    (m1,) = fleet("m1").servers
    use_token(m1, hsm)
    restart(m1)
    (m1.root / "sealing.key").unlink()
    listed = subprocess.run(
        ["/usr/bin/softhsm2-util", "--show-slots"], env=hsm.environment, capture_output=True, text=True, check=True
    )
    assert "holdfast" in listed.stdout
    hsm.remove_tokens()
    restart(m1)
    assert m1.status()["key_id"] is None
    assert m1.sealed.read_bytes().startswith(b"holdfast sealed keyring 2\npkcs11\n")
    assert MODULE in (m1.root / "token.toml").read_text()


def with_cache(server: Server, seconds: float) -> None:
    server.configure("sealing", f'provider = "file"\ncache_max_age = {seconds}')


def test_server_with_a_cache_decrypts_after_a_restart_without_the_master(fleet: Callable[..., Fleet]) -> None:
    """This works only for the configured time, and only for decryption. When the master is back, it confirms the cache again. If
    the cache is switched off, the copy is deleted.
    """
    m1, s1 = fleet("m1", "s1").servers
    ciphertext = s1.encrypt(b"value")
    with_cache(s1, 3600)
    restart(s1)
    wait_for(lambda: s1.status()["sealed_key_id"] == s1.status()["key_id"] is not None, "s1 has a sealed cache")
    assert b"value" not in s1.sealed.read_bytes()
    plain = s1.config.read_text()
    for count, text in enumerate((plain.replace("may_become_master = false", "may_become_master = true"), plain), 1):
        s1.config.write_text(text)  # a promotion that is given up
        s1.send(signal.SIGHUP)
        wait_for(lambda count=count: s1.log.read_text().count("reloaded") == count, "s1 has reloaded")

    m1.stop(signal.SIGKILL)
    s1.stop(signal.SIGKILL)
    s1.start()
    assert s1.decrypt(ciphertext) == b"value"
    assert s1.refused("POST", "/v1/encrypt", EMPTY)["type"] == "master-lost"
    assert "decrypting from the sealed cache until 2" in s1.status()["sentence"]
    cache = s1.status()["sealing"]["cache"]
    assert cache["used_until"] > cache["vouched_at"]
    assert s1.call("GET", "/v1/health")[0] == 200

    m1.start()
    wait_for(lambda: s1.status()["can_encrypt"], "s1 is attached again")
    assert s1.status()["sealing"]["cache"]["used_until"] is None

    with_cache(s1, 2)
    m1.stop(signal.SIGKILL)
    s1.stop(signal.SIGKILL)
    s1.start()
    wait_for(lambda: s1.status()["key_id"] is None, "the cache is too old", target=5)
    refusal = s1.refused("POST", "/v1/decrypt", {"application": "app", "context": "context", "ciphertext": ciphertext})
    assert refusal["type"] == "no-keyring"
    assert "sealing.cache_max_age" in refusal["detail"]
    assert s1.call("GET", "/v1/health")[0] == 503

    s1.configure("sealing", 'provider = "file"')
    restart(s1)
    assert not s1.sealed.exists()


def test_removed_server_deletes_its_cached_keyring(fleet: Callable[..., Fleet]) -> None:
    """A running server does so within a second. A server that was off does so as soon as it learns of its removal."""
    m1, s1, s2 = fleet("m1", "s1", "s2").servers
    for server in (s1, s2):
        with_cache(server, 3600)
        restart(server)
        wait_for(server.sealed.exists, f"{server.name} has a cache")
    s2.stop()
    for name in ("s1", "s2"):
        m1.ok("DELETE", f"/v1/servers/{name}")
    wait_for(lambda: not s1.sealed.exists(), "s1's cache is gone", target=6)
    s2.start()
    wait_for(lambda: not s2.sealed.exists(), "s2's cache is gone", target=10)
    assert s2.status()["key_id"] is None
