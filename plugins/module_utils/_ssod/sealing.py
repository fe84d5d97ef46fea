# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this module util is **PRIVATE** to the collection. It can change at any time.

"""Decides what the sealing of a server's keyring lacks, and when an old key may go."""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.module_utils._api.module import Fields
from ansible_collections.holdfast.sso.plugins.module_utils._ssod import layout
from ansible_collections.holdfast.sso.plugins.module_utils._ssod.builds import Installation


def differences(found: Fields, wanted: Fields) -> list[str]:
    """What the module _ssod_sealing may have to do. `wanted` are its options."""
    provider = wanted["provider"]
    due = []
    if provider == "systemd-creds" and layout.sealing_files(provider, wanted["with_key"])[0] not in found["files"]:
        due.append("key")
    if provider == "pkcs11":  # only the host can compare the PIN
        due.append("token")
    # Release 0.5.0 bound the key to Secure Boot's lists.
    if provider != "file" and Installation.from_fields(wanted.get("installation")).version_before.startswith("0.5.") and layout.CONFIG in found["files"]:
        due.append("unbind")
    return due


def token_errors(found: Fields, token: str) -> list[str]:
    """`token` is the text of the new token.toml."""
    sealing, errors = found["sealing"], []
    names = {line for line in token.splitlines() if line.startswith(("token = ", "key = "))}
    if sealing["is_sealed_by_token"] and not names <= set(sealing["token_lines"]):
        errors.append(
            "the sealed copy is under another token or key than sso_sealing_token_label and sso_sealing_token_key name, so it could not be opened:"
            " restore their previous values. To change the token, run this with sso_sealing_provider=systemd-creds first, then with the new token"
        )
    if not sealing["has_pin_file"] and layout.TOKEN_PIN not in found["files"]:
        errors.append(
            "sso_sealing_provider is pkcs11, and this host has no PIN for the token: write it into a file that only root can read (one line,"
            " mode 0600), name the file in sso_sealing_pin_file, and run this again"
        )
    return errors


def is_sealed_under(server: Fields, key_name: str) -> bool:
    """Whether a server with this status needs no other key to open its sealed copy."""
    sealing = server.get("sealing")
    if not sealing or sealing["problem"] is not None or sealing["key"] not in (None, key_name):
        return False
    return sealing["sealed_under"] == sealing["key"] or (sealing["sealed_under"] is None and server["key_id"] is None)
