# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Makes and reads passphrases, and tests whether one opens a backup, with only the beginning of the backup's file.

That beginning, the *check*, is the scrypt stanza of https://age-encryption.org/v1. Guessing a passphrase with it is exactly as hard as with
the backup itself. It has no part of the keyring.
"""

from __future__ import annotations

import base64
import contextlib
import re
import secrets
import string

from ansible_collections.holdfast.sso.plugins.module_utils._api.masking import hide_in_output
from ansible_collections.holdfast.sso.plugins.module_utils._api.text import NotText, decode_file, has_invisible_character, legacy_passphrases, single_line
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.admin_key import is_key_file
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFileError, ControlNodeFiles
lazy from cryptography.exceptions import InvalidTag
lazy from cryptography.hazmat.primitives.ciphers.aead import ChaCha20Poly1305
lazy from cryptography.hazmat.primitives.kdf.scrypt import Scrypt

# age refuses a work factor above 22, which needs 4 GiB of memory.
_STANZA = re.compile(r"-> scrypt (?P<salt>[A-Za-z0-9+/]{22}) (?P<work_factor>[1-9]|1[0-9]|2[0-2])\n(?P<body>[A-Za-z0-9+/]{43})\n")
_FIRST_LINE = "age-encryption.org/v1\n"
GENERATED_LENGTH = 32  # letters and digits, which are as hard to guess as a key of 190 bits
MIN_LENGTH = 12  # ssod makes no backup with a shorter one


def extract_check(backup: bytes) -> str:
    """Empty if the backup has no passphrase, or is damaged."""
    match = _STANZA.match(backup[:200].decode("latin-1").removeprefix(_FIRST_LINE))
    return match[0] if match else ""


def passes_check(passphrase: str, check: str) -> bool:
    match = _STANZA.fullmatch(check)
    if match is None:
        return False
    salt, body = (base64.b64decode(match[name] + "==") for name in ("salt", "body"))
    key = Scrypt(b"age-encryption.org/v1/scrypt" + salt, length=32, n=2 ** int(match["work_factor"]), r=8, p=1).derive(passphrase.encode())
    try:
        ChaCha20Poly1305(key).decrypt(bytes(12), body, None)
    except InvalidTag:
        return False
    return True


def list_passphrases(content: bytes) -> list[str]:
    """Return the passphrase in a file, and then what earlier releases read from it."""
    passphrases = legacy_passphrases(content)
    with contextlib.suppress(NotText):
        passphrases.insert(0, single_line(decode_file(content)))
    return passphrases


def generate_passphrase() -> str:
    passphrase = "".join(secrets.choice(string.ascii_letters + string.digits) for _unused in range(GENERATED_LENGTH))
    hide_in_output([passphrase])
    return passphrase


def read_new_passphrase(files: ControlNodeFiles, path: str) -> str:
    """A new passphrase must be what people see, because they will type it after a disaster. Raises ControlNodeFileError."""
    if is_key_file(content := files.read(path)):
        raise ControlNodeFileError(f"{path} is an admin key: name a file that has only a passphrase")
    try:
        passphrase = single_line(decode_file(content)).strip()
    except NotText as error:
        raise ControlNodeFileError(f"{path} has no usable passphrase: {error}") from None
    hide_in_output([passphrase])
    if has_invisible_character(passphrase):
        raise ControlNodeFileError(f"{path} has an invisible character: type the passphrase again")
    if len(passphrase) < MIN_LENGTH:
        raise ControlNodeFileError(f"the passphrase in {path} is too short: use at least {MIN_LENGTH} characters")
    return passphrase
