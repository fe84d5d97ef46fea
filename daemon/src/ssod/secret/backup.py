"""Makes and opens backups of the master secret. A backup is the whole keyring as JSON, encrypted in the format of the program
`age`. secret/service.py records which backup was verified.
"""

import asyncio
import hashlib
import sys

import msgspec

from ssod.core.crypto.keyring import InvalidKeyring, Keyring
from ssod.core.limits import MAX_SECRET_BACKUP_BYTES
from ssod.core.text import NotText, decode_file
from ssod.errors import BackupDamaged, InvalidValue, SsodError
from ssod.schemas.worker import WorkerAnswer, WorkerError
from ssod.secret.age_process import AGE_ERRORS, AgeRequest, AgeResult

KEYRING_BACKUP_FORMAT = "holdfast backup 1"
AGE_BINARY_HEADER, AGE_ARMOR_HEADER = b"age-encryption.org/v1\n", b"-----BEGIN AGE ENCRYPTED FILE-----"


class BackupDecryptionKey(msgspec.Struct, frozen=True):
    """What decrypts a backup: a passphrase, an age identity (a private key), or enough decrypted shares of an identity."""

    passphrase: str | None = None
    identity: str | None = None
    shares: list[str] = []


async def _run_age(request: AgeRequest) -> AgeResult:
    process = await asyncio.create_subprocess_exec(
        sys.executable, "-I", "-m", "ssod.secret.age_process", stdin=asyncio.subprocess.PIPE, stdout=asyncio.subprocess.PIPE
    )
    try:
        out, _unused = await process.communicate(msgspec.json.encode(request))
    except BaseException:
        process.kill()
        raise
    if process.returncode != 0:
        raise RuntimeError(f"the age process ended with status {process.returncode}")
    return WorkerAnswer.decode(out).unwrap(AgeResult, _to_exception)


def _to_exception(error: WorkerError) -> SsodError:
    kind = next(each for each in AGE_ERRORS if each.problem == error.problem)
    return kind(error.detail, next_step=error.next_step)


async def encrypt_backup(keyring: Keyring, passphrase: str | None, recipients: list[str]) -> tuple[bytes, str | None]:
    return await encrypt_with_age(keyring.to_document(), passphrase, recipients)


async def encrypt_with_age(content: bytes, passphrase: str | None, recipients: list[str]) -> tuple[bytes, str | None]:
    """Encrypt with a passphrase, or for `recipients` (public keys). For recipients, also return a temporary private key that
    decrypts the result, to test it.
    """
    if (passphrase is None) == (not recipients):
        raise InvalidValue("a backup is for a passphrase or for recipients", next_step="give exactly one of the two")
    if passphrase is not None and len(passphrase) < 12:
        raise InvalidValue("the passphrase is too short", next_step="use at least 12 characters")
    answer = await _run_age(AgeRequest("seal", content, passphrase, recipients))
    return answer.content, answer.identity


def _normalize_age_armor(content: bytes) -> bytes:
    """Remove what an editor or a mail program may have added to an age file in text form. Do not change a binary file."""
    if content.startswith(AGE_BINARY_HEADER) or len(content) > 4 * MAX_SECRET_BACKUP_BYTES:
        return content
    try:
        return "\n".join(line.strip() for line in decode_file(content).strip().splitlines()).encode()
    except NotText:
        return content


async def decrypt_backup(content: bytes, opener: BackupDecryptionKey) -> Keyring:
    """Decrypt an age file, and return its keyring. Raises WrongPassphrase, SharesRefused, BackupDamaged, InvalidValue."""
    try:
        return Keyring.from_document(await decrypt_with_age(content, opener))
    except InvalidKeyring as error:
        raise BackupDamaged(f"the backup opens, and {error}", next_step="take another backup") from None


async def decrypt_with_age(content: bytes, opener: BackupDecryptionKey) -> bytes:
    if [opener.passphrase is not None, opener.identity is not None, bool(opener.shares)].count(True) != 1:
        raise InvalidValue("a backup is opened with a passphrase, an identity or shares", next_step="give exactly one of the three")
    content = _normalize_age_armor(content)
    if len(content) > MAX_SECRET_BACKUP_BYTES:
        too_long = f"the file has {len(content):,} bytes, and a backup has at most {MAX_SECRET_BACKUP_BYTES:,}"
        raise BackupDamaged(too_long, next_step="name the backup itself")
    if not content.startswith((AGE_BINARY_HEADER, AGE_ARMOR_HEADER)):
        raise BackupDamaged("the file is not an age file", next_step="take another copy of the backup")
    answer = await _run_age(AgeRequest("open", content, opener.passphrase, [], opener.identity, opener.shares))
    return answer.content


def sha256_hex(content: bytes) -> str:
    return hashlib.sha256(content).hexdigest()
