# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Tests whether a passphrase opens a backup, with only the beginning of the backup's file.

That beginning, the *check*, is the scrypt stanza of https://age-encryption.org/v1. Guessing a passphrase with it is exactly as hard as with
the backup itself. It has no part of the keyring.
"""

from __future__ import annotations

import base64
import contextlib
import functools
import re
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.text import NotText, decode_file, has_invisible_character, legacy_passphrases, single_line
lazy from cryptography.exceptions import InvalidTag
lazy from cryptography.hazmat.primitives.ciphers.aead import ChaCha20Poly1305
lazy from cryptography.hazmat.primitives.kdf.scrypt import Scrypt

# age refuses a work factor above 22, which needs 4 GiB of memory.
_STANZA = re.compile(r"-> scrypt (?P<salt>[A-Za-z0-9+/]{22}) (?P<work_factor>[1-9]|1[0-9]|2[0-2])\n(?P<body>[A-Za-z0-9+/]{43})\n")
_FIRST_LINE = "age-encryption.org/v1\n"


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


def make_tester(content: bytes) -> t.Callable[[str], bool]:
    """A function that says whether the passphrase in this file passes a check."""
    passphrases = legacy_passphrases(content)
    with contextlib.suppress(NotText):
        passphrases.insert(0, single_line(decode_file(content)))
    return functools.cache(lambda check: any(passes_check(each, check) for each in passphrases))


def find_flaw(content: bytes) -> str:
    """Why the passphrase in this file is not the one that a person sees, or "". It continues a sentence about the file, and quotes nothing."""
    if re.search(rb"^<{7} ", content, re.MULTILINE):
        return "has the conflict markers of git"
    try:
        passphrase = single_line(decode_file(content))
    except NotText as error:
        return f"has no usable passphrase: {error}"
    if passphrase != passphrase.strip():
        return f"has a blank at the {'end' if passphrase[-1].isspace() else 'beginning'} of its line"
    return "has an invisible character" if has_invisible_character(passphrase) else ""
