"""The sealing keys of this host, which encrypt its copy of the keyring (the master secrets).

The name of a key says where it is stored. `sealing-key`, and names that begin with it, are systemd credentials: root has encrypted
them with systemd-creds, so that only this host can decrypt them, and systemd gives them to the service. `file` is a file in the
state directory, with mode 0600. `pkcs11` is a key on a token.
"""

from pathlib import Path
from typing import Final, Protocol

from ssod.core.crypto.aead import AES_KEY_BYTES, NONCE_BYTES, Xaes256Gcm
from ssod.core.crypto.keyring import RandomBytesSource
from ssod.core.crypto.secretbytes import SecretBytes
from ssod.errors import ConfigurationRefused
from ssod.system.disk import write_atomically

SEALING_KEY_CREDENTIAL: Final = "sealing-key"
PKCS11_PIN_CREDENTIAL: Final = "sealing-pin"
FILE: Final = "file"
PKCS11_SEALING_KEY_NAME: Final = "pkcs11"


class SealingKeyUnavailable(OSError):
    """A sealing key cannot be used now, for example because its token is missing, or has refused the PIN. The message says why."""


class SealingKey(Protocol):
    @property
    def name(self) -> str: ...

    def seal(self, plaintext: bytes, associated: bytes) -> bytes:
        """Encrypt `plaintext`. Raises SealingKeyUnavailable."""

    def open(self, sealed: bytes, associated: bytes) -> bytes:
        """Decrypt what `seal` has returned. Raises DecryptionFailed, SealingKeyUnavailable."""


def seal_with_key(key: SecretBytes, plaintext: bytes, associated: bytes, random: RandomBytesSource) -> bytes:
    nonce = random(NONCE_BYTES)
    return nonce + Xaes256Gcm(key.reveal()).seal(nonce, plaintext, associated)


def open_with_key(key: SecretBytes, sealed: bytes, associated: bytes) -> bytes:
    return Xaes256Gcm(key.reveal()).open(sealed[:NONCE_BYTES], sealed[NONCE_BYTES:], associated)


class InMemorySealingKey:
    """A sealing key whose bytes ssod has in memory: from systemd or from a file."""

    def __init__(self, name: str, key: SecretBytes, random: RandomBytesSource) -> None:
        self.name = name
        self._key = key
        self._random = random

    def seal(self, plaintext: bytes, associated: bytes) -> bytes:
        return seal_with_key(self._key, plaintext, associated, self._random)

    def open(self, sealed: bytes, associated: bytes) -> bytes:
        return open_with_key(self._key, sealed, associated)


def load_systemd_sealing_keys(directory: str | None, required: str | None, random: RandomBytesSource) -> list[SealingKey]:
    """All sealing keys that systemd gives to this service. `directory` is the value of CREDENTIALS_DIRECTORY. The key `required`
    must be among them.
    """
    if required is not None:
        missing = f"the unit needs LoadCredentialEncrypted={required}:..., which the server role writes"
        if directory is None:
            raise ConfigurationRefused("sealing.provider is systemd-creds, and systemd gave no credentials", conditions=[missing])
        if not Path(directory, required).is_file():
            raise ConfigurationRefused(
                f"sealing.provider is systemd-creds, and there is no credential {required}", conditions=[missing]
            )
    keys: list[SealingKey] = []
    for path in sorted(Path(directory).glob(f"{SEALING_KEY_CREDENTIAL}*")) if directory is not None else []:
        key = path.read_bytes()
        if len(key) == AES_KEY_BYTES:
            keys.append(InMemorySealingKey(path.name, SecretBytes(key), random))
        elif path.name == required:
            raise ConfigurationRefused(
                f"the credential {required} is not {AES_KEY_BYTES} bytes long",
                conditions=["make it with `ssoctl sealing create`, which the server role does"],
            )
    return keys


def load_file_sealing_key(path: Path, random: RandomBytesSource, *, create: bool) -> SealingKey | None:
    """The sealing key in a file with mode 0600, for tests and containers. If there is no such file, create it if `create` is true,
    otherwise return None.
    """
    if not path.exists():
        if not create:
            return None
        write_atomically(path, random(AES_KEY_BYTES))
    return InMemorySealingKey(FILE, SecretBytes(path.read_bytes()), random)
