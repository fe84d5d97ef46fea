# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this module util is **PRIVATE** to the collection. It can change at any time.

"""Reads a passphrase or an identity (a private key of the program `age`) on the managed host. Refuses a file that others can read.

The value is used only in the body of a request, and is removed from errors. A passphrase is also hidden in later output. An identity or
a share is not, because that would send it to the control node.
"""

from __future__ import annotations

import os
import stat
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError
from ansible_collections.holdfast.sso.plugins.module_utils._api.masking import hide_in_output
from ansible_collections.holdfast.sso.plugins.module_utils._api.module import SsoModule
from ansible_collections.holdfast.sso.plugins.module_utils._api.text import (
    IDENTITY_PREFIX,
    NotText,
    decode_file,
    find_identities,
    legacy_passphrases,
    single_line,
)

# Much larger than any passphrase or age identity file, so that a wrong path is noticed before its content is sent.
MAX_CREDENTIAL_FILE_BYTES = 64 * 1024

PASSPHRASE_ARGUMENT_SPEC: dict[str, dict[str, t.Any]] = {
    "passphrase": {"type": "str", "no_log": True},
    # The path of a credential is not secret, and errors must be able to name it.
    "passphrase_file": {"type": "path", "no_log": False},
}

Result = t.TypeVar("Result")


def backup_credential(module: SsoModule) -> dict[str, str | list[str]]:
    """The member of a request body that opens a backup: a passphrase, an identity or shares. Empty if no option gives one."""
    passphrase = _read_passphrase(module)
    if passphrase is not None:
        content, source = passphrase
        text = _require_and_mask_credential(module, parse_passphrase(content, source), source)
        hide_in_output([text])
        return {"passphrase": text}
    if module.params.get("identity_file") is not None:
        path = module.params["identity_file"]
        return {"identity": _require_and_mask_credential(module, parse_age_identity(read_credential_file(path), path), path)}
    if module.params.get("share_files") is not None:
        return {
            "shares": [
                _require_and_mask_credential(module, decode_credential_file(read_credential_file(path), path), path) for path in module.params["share_files"]
            ]
        }
    return {}


def try_backup_credentials(module: SsoModule, attempt: t.Callable[[dict[str, str | list[str]]], Result]) -> Result:
    """Return the result of `attempt` with the credential that opens the backup.

    Earlier versions read some passphrase files differently, so an older backup may need another passphrase from the same file.
    """
    passphrase = _read_passphrase(module)
    legacy_credentials: list[dict[str, str | list[str]]] = (
        [{"passphrase": _require_and_mask_credential(module, each, passphrase[1])} for each in legacy_passphrases(passphrase[0])] if passphrase else []
    )
    try:
        return attempt(backup_credential(module))
    except SsodError as error:
        if error.problem not in ("wrong-passphrase", "credential-unusable"):
            raise
        for key in legacy_credentials:
            try:
                return attempt(key)
            except SsodError as refusal:
                if refusal.problem != "wrong-passphrase":
                    raise
        raise


def _read_passphrase(module: SsoModule) -> tuple[bytes, str] | None:
    """The bytes that contain the passphrase, and the name of their source."""
    if module.params.get("passphrase") is not None:
        return module.params["passphrase"].encode("utf-8", "surrogateescape"), "the option passphrase"
    if module.params.get("passphrase_file") is not None:
        return read_credential_file(module.params["passphrase_file"]), module.params["passphrase_file"]
    return None


def decode_credential_file(content: bytes, path: str) -> str:
    """The text of a credential, without the byte-order mark that some editors write before it."""
    try:
        return decode_file(content)
    except NotText as error:
        raise _unusable_credential_error(path, str(error), "save it as UTF-8, or check the path") from None


def parse_passphrase(content: bytes, path: str) -> str:
    """The only line of a credential, without line ends."""
    text = decode_credential_file(content, path)
    try:
        return single_line(text) if text.strip() else ""
    except NotText as error:
        raise _unusable_credential_error(path, str(error), "put the credential there, on one line") from None


def parse_age_identity(content: bytes, path: str) -> str:
    """The only identity in a file of age-keygen."""
    identities = find_identities(content)
    if not identities:
        raise _unusable_credential_error(path, "it is empty, or has other text", f"name a file with a line that begins with {IDENTITY_PREFIX}1")
    if len(identities) > 1:
        raise _unusable_credential_error(path, f"it holds {len(identities)} identities", "name a file with one of them")
    return identities[0]


def read_credential_file(path: str) -> bytes:
    """Read a private file."""
    try:
        # Open the file before the checks. Otherwise, somebody could replace it between the checks and the reading. Do not block on a FIFO.
        descriptor = os.open(path, os.O_RDONLY | os.O_NONBLOCK | os.O_CLOEXEC)
    except OSError as error:
        next_step = "put it on the managed host, owned by the user of this task"
        raise _unusable_credential_error(path, os.strerror(error.errno or 0), next_step) from error
    with os.fdopen(descriptor, "rb") as stream:
        status = os.fstat(descriptor)
        if not stat.S_ISREG(status.st_mode):
            raise _unusable_credential_error(path, "it is not a regular file", "name a file that contains only the credential")
        if status.st_mode & (stat.S_IRWXG | stat.S_IRWXO):
            mode = format(stat.S_IMODE(status.st_mode), "04o")
            raise _unusable_credential_error(path, f"users other than its owner can access it (mode {mode})", f"chmod 0600 {path}")
        if status.st_size > MAX_CREDENTIAL_FILE_BYTES:
            raise _unusable_credential_error(path, f"{status.st_size} bytes is too large for a credential", "check the path")
        return stream.read()


def _require_and_mask_credential(module: SsoModule, credential: str, source: str) -> str:
    if not credential.strip():
        raise SsodError("invalid-value", f"the credential in {source} is empty", "put it there, or name another")
    module.no_log_values.add(credential)
    return credential


def _unusable_credential_error(path: str, reason: str, next_step: str) -> SsodError:
    return SsodError("credential-unusable", f"the credential in {path} is not usable: {reason}", next_step)
