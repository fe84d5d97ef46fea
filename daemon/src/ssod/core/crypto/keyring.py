"""The keyring: the current master secret and the retired ones. A Keyring object never changes. Methods that change something return
a new one.
"""

from __future__ import annotations

import hashlib
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from typing import Any, Final

import msgspec
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.kdf.hkdf import HKDF

from ssod.core.crypto import envelope
from ssod.core.crypto.aead import AES_KEY_BYTES, NONCE_BYTES, Xaes256Gcm
from ssod.core.crypto.envelope import CiphertextPlace
from ssod.core.crypto.secretbytes import SecretBytes
from ssod.errors import MSGSPEC_DECODE_ERRORS, CiphertextRejected, NoKeyring, UnknownKeyId

RandomBytesSource = Callable[[int], bytes]

CANARY_TEXT: Final = b"holdfast canary"


def derive_key_id(secret: SecretBytes) -> bytes:
    """The key id of a secret: HKDF-SHA256(secret, info="holdfast key id"), 16 bytes. It is public, and no two secrets have the same
    one.
    """
    return HKDF(hashes.SHA256(), envelope.KEY_ID_BYTES, salt=None, info=b"holdfast key id").derive(secret.reveal())


def _canary_place(name: bytes) -> CiphertextPlace:
    return CiphertextPlace("", "canary", name.hex(), "")


class MasterSecret:
    """One master secret, which can encrypt and decrypt. `created_at` is a time in UTC, in the format of RFC 3339."""

    __slots__ = ("cipher", "created_at", "id", "secret")

    def __init__(self, secret: SecretBytes, created_at: str) -> None:
        if len(secret) != AES_KEY_BYTES:
            raise ValueError(f"a master secret has {AES_KEY_BYTES} bytes")
        self.secret = secret
        self.created_at = created_at
        self.id = derive_key_id(secret)
        self.cipher = Xaes256Gcm(secret.reveal())

    def make_canary(self, random: RandomBytesSource) -> bytes:
        """A known text, encrypted with this secret. The database has such a text for each secret, so that servers can check whether
        a keyring has the right secrets.
        """
        return envelope.seal_envelopes(self.cipher, self.id, random(NONCE_BYTES), _canary_place(self.id), (CANARY_TEXT,))[0]

    def can_open_canary(self, canary: bytes) -> bool:
        try:
            (text,) = envelope.open_envelopes(lambda _: self.cipher, _canary_place(self.id), (canary,))
            return envelope.read_envelope_key_id(canary) == self.id and text == CANARY_TEXT
        except CiphertextRejected:
            return False

    def __repr__(self) -> str:
        return f"MasterSecret({self.id.hex()})"


def draw_nonces(random: RandomBytesSource, count: int) -> RandomBytesSource:
    """A source for `count` encryptions, with one call of `random`. Each system call hands Python's global lock to another thread.
    When it is used up, the cipher refuses its short nonce.
    """
    nonces, used = random(NONCE_BYTES * count), 0

    def take(size: int) -> bytes:
        nonlocal used
        used += size
        return nonces[used - size : used]

    return take


def generate_master_secret(random: RandomBytesSource, created_at: str) -> MasterSecret:
    return MasterSecret(SecretBytes(random(AES_KEY_BYTES)), created_at)


class _KeyDocument(msgspec.Struct, forbid_unknown_fields=True):
    id: str
    secret: bytes
    created_at: str


class _KeyringDocument(msgspec.Struct, forbid_unknown_fields=True):
    format: str
    environment: str
    epoch: int
    current: str
    backed_up: bool
    keys: list[_KeyDocument]


KEYRING_DOCUMENT_FORMAT: Final = "holdfast keyring 1"


def decrypt_only_error() -> NoKeyring:
    return NoKeyring(
        "this server has got its keyring from a standby, only to decrypt", next_step="use another server, or bring back a master"
    )


class InvalidKeyring(Exception):
    """The keyring document is malformed, or contradicts itself."""


class Keyring:
    """All secrets that a stored value may need. `current` is the one that encrypts. During a rotation, the keyring also has the
    next secret.

    `environment` is the environment's id. `epoch` is the number of the master that distributed the keyring: each new master has a
    higher one. `backed_up` says whether the current secret has a verified backup. Without such a backup, the secret cannot encrypt.
    A keyring that a server has borrowed from a standby is `decrypt_only`: it neither encrypts nor signs.
    """

    __slots__ = ("backed_up", "current", "decrypt_only", "environment", "epoch", "etag", "keys")

    def __init__(
        self,
        environment: str,
        epoch: int,
        current: MasterSecret,
        retired: Iterable[MasterSecret] = (),
        *,
        backed_up: bool,
        decrypt_only: bool = False,
    ) -> None:
        self.environment = environment
        self.epoch = epoch
        self.current = current
        self.backed_up = backed_up
        self.decrypt_only = decrypt_only
        self.keys: Mapping[bytes, MasterSecret] = {key.id: key for key in (current, *retired)}
        digest = hashlib.sha256(f"{environment} {epoch} {backed_up} {current.id.hex()}{' borrowed' * decrypt_only}".encode())
        for identifier in sorted(self.keys):
            digest.update(identifier)
        self.etag = f'"{digest.hexdigest()[:32]}"'

    @property
    def retired_secrets(self) -> tuple[MasterSecret, ...]:
        return tuple(key for key in self.keys.values() if key is not self.current)

    def _with(self, **changes: Any) -> Keyring:
        same = {name: getattr(self, name) for name in ("environment", "epoch", "current", "backed_up", "decrypt_only")}
        return Keyring(**{**same, "retired": self.retired_secrets, **changes})

    def with_epoch(self, epoch: int) -> Keyring:
        return self._with(epoch=epoch)

    def with_backed_up_flag(self, backed_up: bool) -> Keyring:
        return self._with(backed_up=backed_up)

    def as_decrypt_only(self) -> Keyring:
        return self._with(decrypt_only=True)

    def with_current_secret(self, name: bytes) -> Keyring:
        current = self.keys[name]
        others = [key for key in self.keys.values() if key is not current]
        return self._with(current=current, retired=others, backed_up=self.backed_up and current is self.current)

    def with_secret(self, secret: MasterSecret) -> Keyring:
        return self._with(retired=(*self.retired_secrets, secret))

    def with_secrets_of(self, other: Keyring | None, exclude: Collection[bytes] = ()) -> Keyring:
        """Add the secrets of another keyring, if it belongs to the same environment."""
        if other is None or other.environment != self.environment:
            return self
        more = [key for key in other.keys.values() if key.id not in self.keys and key.id not in exclude]
        return self._with(retired=(*self.retired_secrets, *more))

    def without_secrets(self, names: Collection[bytes]) -> Keyring:
        """Remove these secrets, but never the current one."""
        return self._with(retired=[key for key in self.retired_secrets if key.id not in names])

    def require_secret(self, name: bytes) -> MasterSecret:
        try:
            return self.keys[name]
        except KeyError:
            raise UnknownKeyId(
                f"the ciphertext names key id {name.hex()}, which this keyring does not hold",
                next_step="compare key ids with `ssoctl secret show`; restore the backup that has this one",
            ) from None

    def encrypt(self, place: CiphertextPlace, plaintext: bytes, random: RandomBytesSource) -> bytes:
        """Encrypt with the current secret. The caller must have checked that this server may encrypt now."""
        return self.encrypt_many(place, (plaintext,), random)[0]

    def encrypt_many(self, place: CiphertextPlace, plaintexts: Sequence[bytes], random: RandomBytesSource) -> list[bytes]:
        if self.decrypt_only:
            raise decrypt_only_error()
        return envelope.seal_envelopes(
            self.current.cipher, self.current.id, random(NONCE_BYTES * len(plaintexts)), place, plaintexts
        )

    def decrypt(self, place: CiphertextPlace, sealed: bytes) -> bytes:
        """Decrypt with the secret that the envelope names. Raises UnknownKeyId, CiphertextRejected."""
        return envelope.open_envelopes(self._find_cipher, place, (sealed,))[0]

    def decrypt_many(self, place: CiphertextPlace, sealed: Sequence[bytes]) -> list[bytes]:
        """Decrypt several values, or raise the first error."""
        return envelope.open_envelopes(self._find_cipher, place, sealed)

    def _find_cipher(self, name: bytes) -> Xaes256Gcm:
        return self.require_secret(name).cipher

    def failed_canaries(self, canaries: Mapping[bytes, bytes], pruned: Collection[bytes] = ()) -> list[str]:
        """A sentence for each canary in the database that this keyring cannot decrypt. The keyring may lack `pruned` secrets."""
        failed = []
        for name, canary in canaries.items():
            secret = self.keys.get(name)
            if secret is None and name not in pruned:
                failed.append(f"key id {name.hex()} is in the database and not in the keyring")
            elif secret is not None and not secret.can_open_canary(canary):
                failed.append(f"the canary of key id {name.hex()} does not open")
        return failed

    def to_document(self) -> bytes:
        """The whole keyring with its secrets, as JSON. The sealed copy on a server's disk, backups, and answers to enrolled servers
        contain this document.
        """
        return msgspec.json.encode(
            _KeyringDocument(
                KEYRING_DOCUMENT_FORMAT,
                self.environment,
                self.epoch,
                self.current.id.hex(),
                self.backed_up,
                [_KeyDocument(key.id.hex(), key.secret.reveal(), key.created_at) for key in self.keys.values()],
            )
        )

    @classmethod
    def from_document(cls, document: bytes) -> Keyring:
        """Read the keyring from its document. Raises InvalidKeyring if the document is malformed, or if a key id does not belong to
        its secret.
        """
        try:
            parsed = msgspec.json.decode(document, type=_KeyringDocument)
        except MSGSPEC_DECODE_ERRORS:
            # The decoder's message can quote secrets from the document, so drop it.
            raise InvalidKeyring("it is not a keyring document") from None
        if parsed.format != KEYRING_DOCUMENT_FORMAT:
            raise InvalidKeyring(f"its format is not {KEYRING_DOCUMENT_FORMAT!r}")
        keys = {}
        for entry in parsed.keys:
            if len(entry.secret) != AES_KEY_BYTES:
                raise InvalidKeyring(f"the secret of key id {entry.id} has the wrong length")
            secret = MasterSecret(SecretBytes(entry.secret), entry.created_at)
            if secret.id.hex() != entry.id:
                raise InvalidKeyring(f"a secret does not belong to its key id {entry.id}")
            keys[entry.id] = secret
        if parsed.current not in keys:
            raise InvalidKeyring("its current key id is not among its keys")
        current = keys.pop(parsed.current)
        return cls(parsed.environment, parsed.epoch, current, keys.values(), backed_up=parsed.backed_up)

    def __repr__(self) -> str:
        return f"Keyring(current={self.current.id.hex()}, retired={len(self.keys) - 1}, epoch={self.epoch})"
