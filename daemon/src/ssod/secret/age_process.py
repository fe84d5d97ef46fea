"""Encrypts and decrypts files in the format of the program `age`, in a worker process. Encryption with a passphrase takes
seconds. Inside `ssod`, it would block all other requests.
"""

from collections.abc import Callable
from functools import partial
from typing import Literal

import msgspec

from ssod.core.crypto import shares
from ssod.errors import BackupDamaged, InvalidValue, SharesRefused, WrongPassphrase
from ssod.system.worker_process import serve_requests

# `age` refuses a file if it estimates that decryption takes too long. On a busy machine, this estimate can be far too high, so try
# this many times.
MAX_AGE_DECRYPT_ATTEMPTS = 20
SCRYPT_EXCESSIVE_WORK_MESSAGE = "Excessive work parameter"
# `age` chooses the work factor of scrypt from the same estimate, so a busy machine can make a file whose passphrase is easier to
# guess. This is the lowest work factor that OWASP's Password Storage Cheat Sheet recommends. A slow machine never reaches it.
MIN_SCRYPT_WORK_FACTOR = 17
MAX_AGE_ENCRYPT_ATTEMPTS = 5

# The errors with which this process answers.
AGE_ERRORS = (BackupDamaged, InvalidValue, SharesRefused, WrongPassphrase)


class AgeRequest(msgspec.Struct, forbid_unknown_fields=True):
    """`content` is the plaintext if `act` is "seal", and the encrypted file if `act` is "open". To seal, set `passphrase` or
    `recipients` (public keys). To open, set `passphrase`, `identity` (a private key), or `shares` (the parts of a private key).
    """

    act: Literal["seal", "open"]
    content: bytes
    passphrase: str | None = None
    recipients: list[str] = []
    identity: str | None = None
    shares: list[str] = []


class AgeResult(msgspec.Struct, forbid_unknown_fields=True):
    """If a file was encrypted for recipients, `identity` is an extra private key that can decrypt it. With this key, `ssod` tests
    the file.
    """

    content: bytes
    identity: str | None = None


def _scrypt_work_factor(sealed: bytes) -> int:
    """The second line of the file is `-> scrypt SALT WORK-FACTOR`."""
    return int(sealed.split(b"\n", 2)[1].split()[3])


def encrypt_until_min_work_factor(encrypt: Callable[[], bytes]) -> bytes:
    """Encrypt until the work factor is high enough. If it stays lower, return the file with the highest one."""
    files = [encrypt()]
    while _scrypt_work_factor(files[-1]) < MIN_SCRYPT_WORK_FACTOR and len(files) < MAX_AGE_ENCRYPT_ATTEMPTS:
        files.append(encrypt())
    return max(files, key=_scrypt_work_factor)


def _encrypt_age_file(request: AgeRequest) -> AgeResult:
    import pyrage

    if request.passphrase is not None:
        return AgeResult(encrypt_until_min_work_factor(partial(pyrage.passphrase.encrypt, request.content, request.passphrase)))
    try:
        recipients = [pyrage.x25519.Recipient.from_str(text) for text in request.recipients]
    except pyrage.RecipientError:
        raise InvalidValue(
            "a recipient is not an age public key", next_step="recipients begin with age1; see `age-keygen`"
        ) from None
    # Only the recipients can decrypt the file, but `ssod` must test it. So add one more recipient, only for this test.
    test_identity = pyrage.x25519.Identity.generate()
    return AgeResult(pyrage.encrypt(request.content, [*recipients, test_identity.to_public()]), identity=str(test_identity))


def _decrypt_with_passphrase(content: bytes, passphrase: str) -> AgeResult:
    import pyrage

    for _try in range(MAX_AGE_DECRYPT_ATTEMPTS):
        try:
            return AgeResult(pyrage.passphrase.decrypt(content, passphrase))
        except pyrage.DecryptError as error:
            if not str(error).startswith(SCRYPT_EXCESSIVE_WORK_MESSAGE):
                raise
    raise InvalidValue(
        "this machine is too busy or too slow for the backup's passphrase, which was made to take a second on another one",
        next_step="try again when it has less to do, or on a faster machine",
    )


def _decrypt_age_file(request: AgeRequest) -> AgeResult:
    import pyrage

    try:
        if request.passphrase is not None:
            return _decrypt_with_passphrase(request.content, request.passphrase)
        text = shares.combine_shares(request.shares).decode() if request.shares else request.identity or ""
        return AgeResult(pyrage.decrypt(request.content, [pyrage.x25519.Identity.from_str(text.strip())]))
    except pyrage.IdentityError:
        raise InvalidValue("the identity is not an age secret key", next_step="identities begin with AGE-SECRET-KEY-1") from None
    except pyrage.DecryptError as error:
        # For a wrong key and for damaged data, pyrage raises the same exception with different messages.
        if str(error) in {"Decryption failed", "No matching keys found"}:
            raise WrongPassphrase(
                "the backup does not open with this passphrase or identity",
                next_step="read the reminder in the .about.json beside the backup, which itself seems to be intact",
            ) from None
        raise BackupDamaged(
            "the backup is cut off or altered", next_step="take another copy of it, and compare sha256 with its .about.json"
        ) from None


def _handle_age_request(request: AgeRequest) -> AgeResult:
    return _encrypt_age_file(request) if request.act == "seal" else _decrypt_age_file(request)


def main() -> None:
    serve_requests(AgeRequest, _handle_age_request, errors=AGE_ERRORS)


if __name__ == "__main__":
    main()
