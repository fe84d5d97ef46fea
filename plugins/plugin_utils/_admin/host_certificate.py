# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides whether a host needs a certificate of the environment's CA, issues it, and lists the files that the host lacks."""

from __future__ import annotations

import contextlib
import dataclasses
import functools
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import certificate_key_hash, load_certificates
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin import records
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.authorities import utc_now
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.ownership import HostFile
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.state import State
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca, kept_names
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.issued import identify_certificate, load_first
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.service import Service
lazy from cryptography import x509

_MISSING = HostFile("", b"")


@dataclasses.dataclass(frozen=True)
class HostCertificate:
    """`found` has the host's files by path, and of a private key only the public half. `names_in_use` stay in the certificate."""

    state: State
    recorded: records.Records
    service: Service
    found: t.Mapping[str, HostFile]
    names_in_use: t.Sequence[str] = ()

    @functools.cached_property
    def current(self) -> x509.Certificate | None:
        return next(iter(load_first(self._file("server.pem").content)), None)

    @property
    def is_kept(self) -> bool:
        """Whether the host keeps its certificate and its key in any case, because the CA's key is lost."""
        return self.current is not None and not self.state.issuer.key

    @property
    def has_key(self) -> bool:
        """Whether the host shows a key that it can keep, with the right permissions."""
        key, service = self._file("server.key"), self.service
        return key.permissions == f"{service.key_mode[1:]} {service.owner} {service.group}" and (self.is_kept or ca.is_host_public_key(key.content))

    @property
    def dropped_names(self) -> list[str]:
        """The host names and IP addresses that a new certificate would lose."""
        return [] if self.is_kept or self.service.is_client else kept_names.list_dropped_addresses(self._present_names, self._spec.names)

    def is_due(self, request: bytes = b"") -> bool:
        """Whether the host needs a certificate for the key of the signing request, or else for the key that it shows."""
        if self.is_kept:
            return False
        if not request and not ca.is_host_public_key(request := self._file("server.key").content):
            return True
        return ca.certificate_needs_renewal(self.current, self.state.issuer.certificate, request, self._spec, self.service.renew_days, utc_now())

    def issue(self, request: bytes) -> x509.Certificate:
        """The caller must record the certificate before the host gets it."""
        new = ca.issue_certificate(records.load_authority(self.state.issuer), request, self._spec, utc_now())
        host, key_file = self.service.host, self.service.path("server.key")
        with_same_key = self.current if self._has_key_of(new) else None
        # PostgreSQL would accept a new certificate for a revoked key, because its list has only the earlier serial numbers.
        serials = records.list_serials(self.recorded, certificate_key_hash(new)) | ({with_same_key.serial_number} if with_same_key else set())
        if serials & records.list_revocations(self.recorded).keys():
            raise ca.CaError(
                f"the key {key_file} on {host} was revoked with its server: take the host out of the inventory, or delete the key and run add_server.yml"
            )
        # A removal revokes a key. So removing the copy of a machine would also lock out the original.
        if self.service.is_ssod and with_same_key and not ca.has_dns_name(with_same_key, host):
            raise ca.CaError(
                f"{host} has the key of another server, {with_same_key.subject.rfc4514_string()}, so it is a copy of that machine: delete {key_file}"
                f" on {host}, and run this again"
            )
        return new

    def describe_key_change(self, new: x509.Certificate) -> dict[str, t.Any]:
        """The `new` certificate of a client and its `known` ones, unless it keeps its key. Rights go by the name, so earlier keys must end."""
        if not self.service.is_client or self._has_key_of(new):
            return {}
        return {
            "new": identify_certificate(new),
            "known": [identify_certificate(each) for each in records.list_client_certificates(self.recorded, self.service.host)],
        }

    def list_missing_files(self, new: str = "") -> dict[str, str]:
        """The content of each file that the host lacks, or has with other content or permissions. `new` is its new certificate, as PEM."""
        wanted = {"server.pem": new or (ca.certificate_to_pem(self.current) if self.current and not self.is_kept else "")}
        wanted["ca.pem"] = self.state.trusted_pem
        if self.service.takes_crl:
            wanted["revoked.crl"] = records.join_crls(self.state, self.recorded)
        return {name: text for name, text in wanted.items() if text and self._file(name) != HostFile("644 root root", text.strip().encode())}

    def _file(self, name: str) -> HostFile:
        return self.found.get(self.service.path(name), _MISSING)

    def _has_key_of(self, new: x509.Certificate) -> bool:
        return self.current is not None and certificate_key_hash(self.current) == certificate_key_hash(new)

    @functools.cached_property
    def _present_names(self) -> kept_names.Names:
        own_name = ca.subject_alternative_names(self.service.names)[0]
        return kept_names.read_present_names(self.current, load_certificates(self.state.trusted_pem.encode()), own_name)

    @functools.cached_property
    def _spec(self) -> ca.CertificateSpec:
        service = self.service
        if service.is_client:
            return ca.client_host_spec(service.host, service.days)
        required = ca.subject_alternative_names(service.names)
        # The first name of a list keeps its case.
        in_use = ca.subject_alternative_names([service.names[0], *self.names_in_use])
        tolerated = []
        with contextlib.suppress(ca.CaError):  # an alias of ssh need not be a valid name
            tolerated = ca.subject_alternative_names([service.names[0], service.ssh_host])
        names = kept_names.choose_names(present=self._present_names, required=required, tolerated=tolerated, in_use=in_use)
        return ca.CertificateSpec(service.host, names, service.days, for_ssod=service.is_ssod)
