"""Encrypts and decrypts files in the format of the program `age`, in a separate process. Encryption with a passphrase takes
seconds. Inside `ssod`, it would block all other requests.

It reads one JSON request from standard input and writes one JSON answer to standard output. So key bytes and passphrases go through
a pipe, never through argv or the environment.
"""

import os
import sys
from collections.abc import Callable
from functools import partial
from typing import Literal

import msgspec

from ssod.core.crypto import shares
from ssod.errors import SharesRefused
from ssod.system.memory import protect_memory

# `age` refuses a file if it estimates that decryption takes too long. On a busy machine, this estimate can be far too high, so try
# this many times.
MAX_AGE_DECRYPT_ATTEMPTS = 20
SCRYPT_EXCESSIVE_WORK_MESSAGE = "Excessive work parameter"
# `age` chooses the work factor of scrypt from the same estimate, so a busy machine can make a file whose passphrase is easier to
# guess. This is the lowest work factor that OWASP's Password Storage Cheat Sheet recommends. A slow machine never reaches it.
MIN_SCRYPT_WORK_FACTOR = 17
MAX_AGE_ENCRYPT_ATTEMPTS = 5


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


class AgeProcessResult(msgspec.Struct, forbid_unknown_fields=True):
    """`content` is the result. After an error, it is None, and `failure` is the reason. If a file was encrypted for recipients,
    `identity` is an extra private key that can decrypt it. With this key, `ssod` tests the file.
    """

    content: bytes | None = None
    failure: Literal["wrong-passphrase", "damaged", "bad-recipient", "bad-identity", "bad-shares", "too-slow"] | None = None
    identity: str | None = None
    detail: str = ""
    next_step: str | None = None


def _scrypt_work_factor(sealed: bytes) -> int:
    """The second line of the file is `-> scrypt SALT WORK-FACTOR`."""
    return int(sealed.split(b"\n", 2)[1].split()[3])


def encrypt_until_min_work_factor(encrypt: Callable[[], bytes]) -> bytes:
    """Encrypt until the work factor is high enough. If it stays lower, return the file with the highest one."""
    files = [encrypt()]
    while _scrypt_work_factor(files[-1]) < MIN_SCRYPT_WORK_FACTOR and len(files) < MAX_AGE_ENCRYPT_ATTEMPTS:
        files.append(encrypt())
    return max(files, key=_scrypt_work_factor)


def _encrypt_age_file(request: AgeRequest) -> AgeProcessResult:
    import pyrage

    if request.passphrase is not None:
        return AgeProcessResult(
            encrypt_until_min_work_factor(partial(pyrage.passphrase.encrypt, request.content, request.passphrase))
        )
    try:
        recipients = [pyrage.x25519.Recipient.from_str(text) for text in request.recipients]
    except pyrage.RecipientError:
        return AgeProcessResult(failure="bad-recipient")
    # Only the recipients can decrypt the file, but `ssod` must test it. So add one more recipient, only for this test.
    test_identity = pyrage.x25519.Identity.generate()
    return AgeProcessResult(pyrage.encrypt(request.content, [*recipients, test_identity.to_public()]), identity=str(test_identity))


def _decrypt_with_passphrase(content: bytes, passphrase: str) -> AgeProcessResult:
    import pyrage

    for _try in range(MAX_AGE_DECRYPT_ATTEMPTS):
        try:
            return AgeProcessResult(pyrage.passphrase.decrypt(content, passphrase))
        except pyrage.DecryptError as error:
            if not str(error).startswith(SCRYPT_EXCESSIVE_WORK_MESSAGE):
                raise
    return AgeProcessResult(failure="too-slow")


def _decrypt_age_file(request: AgeRequest) -> AgeProcessResult:
    import pyrage

    try:
        if request.passphrase is not None:
            return _decrypt_with_passphrase(request.content, request.passphrase)
        try:
            text = shares.combine_shares(request.shares).decode() if request.shares else request.identity or ""
            identity = pyrage.x25519.Identity.from_str(text.strip())
        except SharesRefused as refusal:
            return AgeProcessResult(failure="bad-shares", detail=refusal.detail, next_step=refusal.next_step)
        except pyrage.IdentityError:
            return AgeProcessResult(failure="bad-identity")
        return AgeProcessResult(pyrage.decrypt(request.content, [identity]))
    except pyrage.DecryptError as error:
        # For a wrong key and for damaged data, pyrage raises the same exception with different messages.
        wrong = str(error) in {"Decryption failed", "No matching keys found"}
        return AgeProcessResult(failure="wrong-passphrase" if wrong else "damaged")


def main() -> None:
    protect_memory()
    request = msgspec.json.decode(sys.stdin.buffer.read(), type=AgeRequest)
    response = _encrypt_age_file(request) if request.act == "seal" else _decrypt_age_file(request)
    sys.stdout.buffer.write(msgspec.json.encode(response))
    sys.stdout.buffer.flush()
    # Exit at once. A normal exit would first delete all Python modules, which takes a tenth of this process's CPU time.
    os._exit(0)


if __name__ == "__main__":
    main()
