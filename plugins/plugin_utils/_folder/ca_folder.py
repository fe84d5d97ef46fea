# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Stores the environment's CAs, their lists of revoked certificates, and the copies of what they have issued."""

from __future__ import annotations

import contextlib
import datetime
import pathlib
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import certificate_key_hash, load_certificates
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder import ca_history
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFileError, ControlNodeFiles
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.job import lasting_errors, require_lasting
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.runner import LastingFile
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca, issued
lazy from cryptography import x509

PRESENT, NEXT = "ca", "ca-new"
# For each step of a replacement, the CA that issues and those that are trusted. The step "" means that there is no replacement.
ISSUERS = {"": PRESENT, "trust": PRESENT, "issue": NEXT, "drop": NEXT}
TRUSTED = {"": [PRESENT], "trust": [PRESENT, NEXT], "issue": [PRESENT, NEXT], "drop": [NEXT]}


def utc_now() -> datetime.datetime:
    return datetime.datetime.now(datetime.UTC)


class CaFolder:
    """The files of a CA have its name: ca.pem, ca.key and ca.crl. In check mode, nothing is written. Raises ControlNodeFileError and CaError."""

    def __init__(self, files: ControlNodeFiles, directory: str, *, check_mode: bool = False) -> None:
        self.directory = directory
        self._files = files
        self._check_mode = check_mode

    @property
    def step(self) -> str:
        step = self._read_if_exists("rollover").decode(errors="replace").strip()
        if step not in ISSUERS:
            raise ControlNodeFileError(f"{self.path('rollover')} is damaged: put back the right version")
        return step

    @property
    def issuer(self) -> str:
        return ISSUERS[self.step]

    @property
    def trusted(self) -> list[str]:
        return TRUSTED[self.step]

    def path(self, name: str) -> str:
        return f"{self.directory}/{name}"

    def has(self, name: str) -> bool:
        return pathlib.Path(self.path(name)).exists()

    def read_certificate(self, name: str) -> x509.Certificate:
        if not (certificates := issued.load_first(self._read(f"{name}.pem"))):
            raise ControlNodeFileError(f"{self.path(name)}.pem is damaged: put back the right version")
        return certificates[0]

    def load_authority(self, name: str) -> ca.CertificateAuthority:
        return ca.load_ca(self._read(f"{name}.pem"), self._read(f"{name}.key"))

    def read_trusted(self) -> str:
        """The certificates of the trusted CAs, as PEM."""
        return self._join("pem")

    def read_crls(self) -> str:
        """PostgreSQL needs the lists of all trusted CAs in one file. Until a server is removed, there is no list."""
        return self._join("crl") if self.has("ca.crl") else ""

    def history_for_host(self, present: bytes) -> str:
        return ca_history.content_for_host(self._files, self.directory, present)

    def make(self, name: str, environment: str, days: int, *, replace_expired: bool) -> bool:
        """Make a CA, and return whether there was none. Never change the files of a valid CA, because every host depends on that CA."""
        certificate, key, crl = f"{name}.pem", f"{name}.key", f"{name}.crl"
        is_replaced = self.has(certificate)
        if is_replaced and not (replace_expired and ca.is_ca_expired(self._read(certificate), utc_now())):
            return False
        needs_key = is_replaced or not self.has(key)
        require_lasting(LastingFile("the key of the CA", self.directory, is_secret=needs_key), self._files.has_password)
        if needs_key:
            self._files.require_encryptable(self.path(key), self.path("ca.key"))  # before the old certificate is moved away
        if self._check_mode:
            return True
        if is_replaced:
            self._keep_as_former(certificate)
            self._remove(certificate)
        if needs_key:
            self._files.write_secret(self.path(key), ca.generate_private_key_pem(), self.path("ca.key"))
        content = ca.create_ca_certificate(self._read(key), environment, days, utc_now())
        if self.has(crl):  # if PostgreSQL has a list for one CA, it needs a list for every CA
            self._write(crl, ca.update_crl(ca.load_ca(content, self._read(key)), None, self._inherit_revocations(), utc_now()) or b"")
        self._write(certificate, content)
        if is_replaced:
            ca_history.record_change(self._files, self.directory, utc_now())
        return True

    def revoke(self, name: str, revoked: t.Iterable[ca.Revocation]) -> bool:
        """Add certificates to the list of a CA, and return whether the list has changed."""
        if self._check_mode and not self.has(f"{name}.pem"):
            return True  # a real run has made the CA by now
        crl = ca.update_crl(self.load_authority(name), self._read_if_exists(f"{name}.crl"), [*self._inherit_revocations(), *revoked], utc_now())
        if crl is not None:
            self._write(f"{name}.crl", crl)
        return crl is not None

    def list_revoked(self, name: str) -> set[int]:
        return ca.revoked_serials(self._read(f"{name}.crl")) if self.has(f"{name}.crl") else set()

    def record_step(self, step: str) -> None:
        """The step `undone` cancels the replacement."""
        if not self._check_mode:  # this is first, or a folder that has begun to undo the replacement would seem older than the hosts
            ca_history.record_change(self._files, self.directory, utc_now())
        if step == "undone":
            self._remove("rollover")
        else:
            self._write("rollover", f"{step}\n".encode())

    def end_replacement(self) -> bool:
        """Give the next CA the name of the old one, or delete it if the replacement was undone. Returns whether anything has changed.

        While the step is recorded, only the next CA issues. So an interrupted run can be repeated.
        """
        if self.step == "drop" and not self._check_mode:
            self._keep_as_former("ca.pem")
            self._files.copy(self.path("ca-new.key"), self.path("ca.key"))
            for kind in ("pem", "crl") if self.has("ca.crl") else ("pem",):
                self._files.copy(self.path(f"{NEXT}.{kind}"), self.path(f"{PRESENT}.{kind}"))
        leftovers = list(filter(self.has, ("rollover", "ca-new.key", "ca-new.pem", "ca-new.crl")))
        for name in leftovers:
            self._remove(name)
        return bool(leftovers)

    def record_issued(self, certificate: x509.Certificate) -> None:
        """The SSO database knows only the certificates that an ssod has used. Each copy is a file, so that control nodes do not conflict."""
        self._write(f"issued/{certificate_key_hash(certificate)}-{certificate.serial_number:x}.pem", ca.certificate_to_pem(certificate).encode())

    def lost_copy_warning(self) -> str:
        """This is no refusal, because a certificate that expires does more harm than a lost copy."""
        errors = lasting_errors([LastingFile("the copies of new certificates", self.path("issued"))])
        return f"{errors[0]}. Commit them, or remove_server.yml can revoke only the certificates that ssod has used" if errors else ""

    def list_serials(self, key: str) -> set[int]:
        """The serial numbers of the certificates that were issued for the key with this hash."""
        copies = (issued.COPY_NAME.fullmatch(path.name) for path in pathlib.Path(self.path("issued")).glob(f"{key}-*.pem"))
        return {int(match["serial"], 16) for match in copies if match}

    def read_client_copies(self, name: str) -> list[x509.Certificate]:
        return issued.read_client_copies(self.directory, name)

    def read_program_copy(self, name: str) -> x509.Certificate | None:
        return next(iter(issued.load_first(self._read_if_exists(f"issued/programs/{name}.pem"))), None)

    def record_program(self, name: str, certificate: x509.Certificate) -> None:
        with contextlib.suppress(ControlNodeFileError):  # the CA may be on a read-only volume. change_password.yml then doubts the name
            self._write(f"issued/programs/{name}.pem", ca.certificate_to_pem(certificate).encode())

    def _inherit_revocations(self) -> list[ca.Revocation]:
        """The next CA lists what the present one has revoked, so that it issues no certificate for these keys either."""
        return [ca.Revocation(serial, utc_now()) for serial in sorted(self.list_revoked(PRESENT))]

    def _keep_as_former(self, name: str) -> None:
        """A host that took no part in the last runs may still trust a former CA, and is recognized by it."""
        former, content = self._read_if_exists("former.pem"), self._read(name)
        if not set(load_certificates(content)) <= set(load_certificates(former)):
            self._write("former.pem", b"".join(each.strip() + b"\n" for each in (former, content) if each))

    def _join(self, kind: str) -> str:
        return "".join(self._read(f"{name}.{kind}").decode(errors="replace").strip() + "\n" for name in self.trusted)

    def _read(self, name: str) -> bytes:
        return self._files.read(self.path(name))

    def _read_if_exists(self, name: str) -> bytes:
        return self._read(name) if self.has(name) else b""

    def _write(self, name: str, content: bytes) -> None:
        if not self._check_mode:
            self._files.write_public(self.path(name), content)

    def _remove(self, name: str) -> None:
        if not self._check_mode:
            pathlib.Path(self.path(name)).unlink(missing_ok=True)
