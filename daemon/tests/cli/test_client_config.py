"""A client.toml works wherever its folder is, and an unusable key is named with its cause."""

from __future__ import annotations

from pathlib import Path

import pytest
from cryptography.hazmat.primitives import serialization
from pki import Authority

from ssod.cli.common.errors import UsageError
from ssod.cli.common.tls_transport import load_client_config
from ssod.remote import ClientConfig


@pytest.fixture
def config(tmp_path: Path) -> Path:
    (folder := tmp_path / "me").mkdir()
    (authority := Authority()).write(folder / "ca.pem")
    authority.issue(folder, "client")
    servers = 'servers = [{name = "m1", address = "127.0.0.1:1"}]'
    (folder / "client.toml").write_text(f'certificate = "client.pem"\nkey = "client.key"\nca = "ca.pem"\n{servers}')
    return folder / "client.toml"


def test_paths_begin_at_the_folder_and_never_at_the_working_directory(config: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(config.parents[1])
    Path("client.key").write_text("another one")
    assert load_client_config(config).key == str(config.with_name("client.key"))
    config.with_name("ca.pem").rename("ca.pem")
    with pytest.raises(UsageError, match=r"me/ca\.pem cannot be read"):
        load_client_config(config)


def test_encrypted_key_is_named(config: Path) -> None:
    encryption = serialization.BestAvailableEncryption(b"passphrase")
    locked = Authority().key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, encryption)
    for content, cause in (
        (b"$ANSIBLE_VAULT;1.1;AES256\n6162", "with ansible-vault"),
        (locked, "with a passphrase"),
        (b"", "not a cert"),
    ):
        config.with_name("client.key").write_bytes(content)
        with pytest.raises(UsageError, match=cause):
            load_client_config(config)


def test_connections_share_a_tls_context_until_the_certificate_is_renewed(tmp_path: Path) -> None:
    authority = Authority()
    certificate, key = authority.issue(tmp_path, "web1", ssod=False)
    config = ClientConfig(str(certificate), str(key), str(authority.write(tmp_path / "ca.pem")), [])
    first = config.load_tls_context()
    assert config.load_tls_context() is first
    assert authority.issue(tmp_path, "web1", ssod=False) == (certificate, key)
    assert config.load_tls_context() is not first
