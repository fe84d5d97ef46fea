# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Judges each write of a run on the hosts of admin_world.py. It reads the key and the state itself, without the product's code."""

from __future__ import annotations

import base64
import contextlib
import dataclasses
import json
import re
import typing as t

from ansible_collections.holdfast.sso.tests.unit.support.admin_world import Laptop, World
from cryptography import x509
from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers.aead import AESGCM


def _load(pem: str) -> x509.Certificate:
    return x509.load_pem_x509_certificate(pem.encode())


class Version(t.NamedTuple):
    """One state, with the key that opens it and the passphrase beside that key."""

    number: int
    key: str
    passphrase: str
    content: dict[str, t.Any]


@dataclasses.dataclass
class Oracle:
    """The `settled` state is the last one that all servers have had. The first one is settled as soon as its admin.key exists."""

    world: World
    settled: Version | None = None
    # What the present run may do.
    may_change: bool = True
    may_make_key: bool = True
    _held: list[Version] = dataclasses.field(default_factory=list)
    _passphrases: dict[str, str] = dataclasses.field(default_factory=dict)
    _versions: dict[str, Version] = dataclasses.field(default_factory=dict)
    _records: dict[str, set[str]] = dataclasses.field(default_factory=dict)

    def read_keys(self, laptop: Laptop, pattern: str = "admin.key*") -> set[str]:
        found = dict(re.findall(r'^(?:key|passphrase) "?(\w+)', path.read_text(), re.MULTILINE) for path in laptop.folder.glob(pattern))
        self._passphrases |= found
        return set(found)

    def has_newest_key(self, laptop: Laptop) -> bool:
        return self.settled is None or max([self.settled, *self._held], key=lambda each: each.number).key in self.read_keys(laptop)

    def must_refuse(self, laptop: Laptop) -> bool:
        """Whether the laptop lacks the key of the settled state, or of a newer one on a server that is on."""
        if self.settled is None:
            return False
        shown = [self._open(host.directory["state"]) for host in self.world.servers.values() if host.is_on and host.trusted and "state" in host.directory]
        return max([self.settled, *shown], key=lambda each: each.number).key not in self.read_keys(laptop)

    def check_write(self, kind: str, name: str) -> None:
        self.check_files()
        if kind == "secret":
            assert self.settled is None or (self.may_make_key and self.may_change), "this run must not make an admin key"
        if kind == "certificate":
            self._check_certificate(name)
        if kind == "backup":
            assert self.settled and self.world.backups[-1].opener == self.settled.passphrase, "a backup has an old or an unfinished passphrase"

    def _check_certificate(self, name: str) -> None:
        host = self.world.hosts[name]
        assert self.settled, "a host has got a certificate before admin.key exists"
        pems, step = [each["pem"] for each in self.settled.content["authorities"]], self.settled.content["step"]
        assert host.trusted == "".join(pems[-1:] if step == "drop" else pems), "a host has got the CAs of an old or an unfinished state"
        _load(host.certificate).verify_directly_issued_by(_load(pems[-1 if step in ("issue", "drop") else 0]))
        assert any(host.certificate in each for each in self._records.values()), "a certificate is in use before it is recorded"

    def check_files(self) -> None:
        laptops, servers = (self.world.alice, self.world.bob), self.world.servers
        for laptop in laptops:
            self.read_keys(laptop)
        self._held = [self._open(host.directory["state"]) for host in servers.values() if "state" in host.directory]
        shared = {key for laptop in laptops for key in self.read_keys(laptop, "admin.key")}
        if self.settled is None:
            self.settled = next((each for each in self._held if each.key in shared), None)
        elif self._held and self._held == [self._held[0]] * len(servers):
            assert self._held[0].number >= self.settled.number, "the servers have gone back to an old state"
            self.settled = self._held[0]
        stored = {each.key for each in self._versions.values() if self.settled and each.number <= self.settled.number}
        assert shared <= stored, "admin.key has a key whose state a server lacks"
        for name, host in servers.items():
            records = {text for file, text in host.directory.items() if file.endswith(".pem")}
            assert records >= self._records.get(name, set()), "a server has lost a record"
            self._records[name] = records

    def check_servers_are_equal(self) -> None:
        """Each has the settled state, the same backup, and the records of all."""
        servers = self.world.servers
        assert self._held == [self.settled] * len(servers), "a server lacks the state"
        assert len({host.directory["backup"] for host in servers.values()}) == 1, "a server lacks the backup"
        # An interrupted first run may have left the records of a CA that nobody has used.
        assert self.settled
        cas = {_load(pem).subject for pem in (*self.settled.content["former"], *(each["pem"] for each in self.settled.content["authorities"]))}
        assert len({frozenset(each for each in self._records[name] if _load(each).issuer in cas) for name in servers}) == 1, "a server lacks a record"

    def _open(self, sealed: str) -> Version:
        if sealed in self._versions:
            return self._versions[sealed]
        header, body = sealed.splitlines()
        content, number = base64.b64decode(body), int(header.split()[5])
        if self.settled:
            assert self.may_change, "a change has begun while a server was off"
            assert all(number > each.number for each in self._held), "a new state does not outrank all others"
        for key, passphrase in self._passphrases.items():
            with contextlib.suppress(InvalidTag):
                plain = AESGCM(bytes.fromhex(key)).decrypt(content[:12], content[12:], header.encode())
                return self._versions.setdefault(sealed, Version(number, key, passphrase, json.loads(plain)))
        raise AssertionError("a server has a state whose key is on no laptop")
