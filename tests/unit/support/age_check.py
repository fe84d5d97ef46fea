# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The beginning of an age file with a passphrase. Its low work factor makes a test of the passphrase quick."""

import base64
import os

from cryptography.hazmat.primitives.ciphers.aead import ChaCha20Poly1305
from cryptography.hazmat.primitives.kdf.scrypt import Scrypt


def make_check(passphrase: str) -> str:
    salt = os.urandom(16)
    key = Scrypt(b"age-encryption.org/v1/scrypt" + salt, length=32, n=2, r=8, p=1).derive(passphrase.encode())
    encoded = [base64.b64encode(each).decode().rstrip("=") for each in (salt, ChaCha20Poly1305(key).encrypt(bytes(12), bytes(16), None))]
    return f"-> scrypt {encoded[0]} 1\n{encoded[1]}\n"
