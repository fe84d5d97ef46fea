# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""The environment's state, which every server keeps encrypted under the admin key. docs/reference/formats.md describes the file."""

import base64
import dataclasses
import hashlib
import json
import os
import re
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import load_certificates
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.admin_key import AdminKey
lazy from cryptography import x509
lazy from cryptography.exceptions import InvalidTag
lazy from cryptography.hazmat.primitives.ciphers.aead import AESGCM

FORMAT = "holdfast admin state 1"
# grep and Python both understand this pattern.
HEADER_PATTERN = FORMAT + " ([0-9a-f]{32}) ([0-9]{1,18}) ([0-9a-f]{16})"
# A state that does not open may claim any number. The next one must still fit the pattern.
MAX_CLAIMED_NUMBER = 10**15
_NONCE_BYTES = 12


@dataclasses.dataclass(frozen=True)
class Authority:
    """A CA, as PEM. `key` is empty if it is lost."""

    pem: str
    key: str = dataclasses.field(default="", repr=False)

    @property
    def certificate(self) -> x509.Certificate:
        return load_certificates(self.pem.encode())[0]


@dataclasses.dataclass(frozen=True, kw_only=True)
class State:
    # During the replacement of the CA, the next one is last. There is none with your own CA.
    authorities: t.Sequence[Authority] = ()
    # The step of that replacement: "", trust, issue or drop.
    step: str = ""
    # The certificates of earlier CAs. A host that has missed some runs may still trust one.
    former: t.Sequence[str] = ()
    # Who opens the backups. It is empty if they have a passphrase.
    recipients: t.Sequence[str] = ()
    # The description of the shares, if the only recipient is split into shares.
    escrow: t.Mapping[str, t.Any] = dataclasses.field(default_factory=dict)
    # The recipients and the holders of shares that the backups had before.
    retired: t.Sequence[str] = ()
    # What the histories of release 0.5.0 had at the takeover: the number of periods, and the time of the CA's last change.
    periods: int = 0
    ca_changed_at: str = ""

    @classmethod
    def from_document(cls, document: t.Mapping[str, t.Any]) -> t.Self:
        return cls(**{**document, "authorities": [Authority(**each) for each in document["authorities"]]})

    @property
    def issuer(self) -> Authority:
        return self.authorities[-1 if self.step in ("issue", "drop") else 0]

    @property
    def trusted(self) -> t.Sequence[Authority]:
        return self.authorities[-1:] if self.step == "drop" else self.authorities

    @property
    def trusted_pem(self) -> str:
        return "".join(each.pem for each in self.trusted)

    @property
    def known(self) -> list[x509.Certificate]:
        """The present, the next and the former CAs."""
        return load_certificates("".join([*(each.pem for each in self.authorities), *self.former]).encode())


class Header(t.NamedTuple):
    """The first line of a sealed state. It is not encrypted, and counts only if the state opens."""

    environment: str
    number: int
    key_id: str


def find_header_line(sealed: str) -> str:
    return match[0] if (match := re.search(f"^{HEADER_PATTERN}$", sealed, re.MULTILINE)) else ""


def parse_header(sealed: str) -> Header | None:
    return Header(match[1], int(match[2]), match[3]) if (match := re.match(f"{HEADER_PATTERN}\n", sealed)) else None


def seal_state(state: State, key: AdminKey, number: int) -> str:
    header, nonce = f"{FORMAT} {key.environment} {number} {key.id}", os.urandom(_NONCE_BYTES)
    encrypted = AESGCM(key.key).encrypt(nonce, json.dumps(dataclasses.asdict(state)).encode(), header.encode())
    return f"{header}\n{base64.b64encode(nonce + encrypted).decode()}\n"


def open_state(sealed: str, key: AdminKey) -> State | None:
    """Return None if it is for another key, or was altered."""
    header, _newline, body = sealed.partition("\n")
    try:
        content = base64.b64decode(body)
        plain = AESGCM(key.key).decrypt(content[:_NONCE_BYTES], content[_NONCE_BYTES:], header.encode())
    except ValueError, InvalidTag:
        return None
    return State.from_document(json.loads(plain))


def name_mark(sealed: str) -> str:
    """Return the name of the empty file which says that every server has got this state."""
    return f"stored-{hashlib.sha256(find_header_line(sealed).encode()).hexdigest()[:16]}"


def highest_number(copies: t.Iterable[str]) -> int:
    return max((header.number for each in copies if (header := parse_header(each))), default=0)


def choose_state(copies: t.Mapping[str, str], key: AdminKey) -> str:
    """Return the newest copy that the key opens, or ""."""
    return max((each for each in copies.values() if open_state(each, key)), key=lambda each: highest_number([each]), default="")


def conflict_errors(copies: t.Mapping[str, str], key: AdminKey, chosen: str) -> list[str]:
    """Return why `chosen` may not be the newest state. Every other copy is older or has no header, and may be replaced."""
    errors = []
    for host, copy in copies.items():
        if (header := parse_header(copy)) is None or (header.number < highest_number([chosen]) and header.environment == key.environment):
            continue
        if header.environment != key.environment:
            errors.append(f"{host} has the state of another environment: take it out of this inventory, or see docs/operations/removal.md")
        elif header.key_id != key.id:
            errors.append(f"{host} has a newer state, which this admin key does not open: get the new admin.key from the colleague who has changed it")
        elif open_state(copy, key) != open_state(chosen, key):
            errors.append(f"{host} has a state that is altered, or differs from that of another server")
    return [*errors, "if the named server is wrong, find out why, and delete /etc/ssod/admin/state there"] if errors else []
