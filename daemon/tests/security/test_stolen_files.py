"""What the files of a server, a backup and the key of the CA give to somebody who has them."""

from __future__ import annotations

import json
import shutil
from collections.abc import Callable
from pathlib import Path

import pyrage
import pytest
from actors import Program
from servers import IDENTITY, Fleet

from ssod.core.crypto.keyring import Keyring
from ssod.seal.provider import load_sealing_keys
from ssod.seal.sealed_file import SealedCopy

pytestmark = pytest.mark.medium


def test_disk_has_the_sealed_copy_and_the_key_that_opens_it(environment: Fleet, tmp_path: Path) -> None:
    m1 = environment["m1"]
    for name in (m1.sealed.name, "sealing.key"):
        shutil.copy(m1.root / name, tmp_path)
    keys = load_sealing_keys("file", "", tmp_path / "no-token", tmp_path, None, bytes)
    unsealed = SealedCopy(tmp_path / m1.sealed.name, keys).read()
    assert unsealed is not None
    assert unsealed.keyring.current.id.hex() == m1.status()["key_id"]


def test_tls_key_on_the_disk_of_a_plain_server_gets_the_keyring(environment: Fleet, tmp_path: Path) -> None:
    m1, s1 = environment.servers
    assert not s1.sealed.exists()
    certificate, key = (Path(shutil.copy(file, tmp_path)) for file in s1.files)
    _, answer = m1.exchange("GET", "/v1/peer/keyring", files=(certificate, key))
    assert Keyring.from_document(answer).current.id.hex() == m1.status()["key_id"]


def test_key_of_the_ca_makes_an_administrator_and_a_server(environment: Fleet, program: Callable[[str], Program]) -> None:
    key_id = environment["m1"].status()["key_id"]
    assert program("boss").ok("GET", "/v1/secret")["current_key_id"] == key_id
    _, answer = environment["m1"].exchange("GET", "/v1/peer/keyring", files=program("s1").files)
    assert Keyring.from_document(answer).current.id.hex() == key_id


def test_backup_shows_key_ids_and_the_reminder_and_opens_only_with_its_key(environment: Fleet) -> None:
    m1 = environment["m1"]
    answer = m1.ok("POST", "/v1/secret/backup", {"recipients": [str(IDENTITY.to_public())], "reminder": "in the safe"})
    assert (answer["about"]["key_ids"], answer["about"]["reminder"]) == ([m1.status()["key_id"]], "in the safe")
    (key,) = json.loads(pyrage.decrypt(environment.backup, [IDENTITY]))["keys"]
    assert key["secret"] not in json.dumps(answer["about"])
    assert key["secret"].encode() not in environment.backup
    with pytest.raises(pyrage.DecryptError):
        pyrage.decrypt(environment.backup, [pyrage.x25519.Identity.generate()])
