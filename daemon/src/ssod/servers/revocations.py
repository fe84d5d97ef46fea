"""Shows and changes the list of revoked certificates. All servers refuse the certificates on this list."""

import re
from datetime import UTC

from ssod.access.authorizer import NO_ROLE_REQUIRED
from ssod.access.revocation_repository import CertificateRepository
from ssod.common.ports import Call
from ssod.core.ha.ledger import Ledger, LedgerRevocation, cancel_revocation_record, sign_ledger_records
from ssod.core.names import require_valid_name
from ssod.db.records import Certificate, Revocation
from ssod.errors import InvalidValue, RevocationNotFound
from ssod.node.context import ServiceBase, ServiceContext


class RevocationService(ServiceBase):
    def __init__(self, context: ServiceContext, repository: CertificateRepository) -> None:
        super().__init__(context)
        self._ledger_sync = context.ha.ledger_sync
        self._repository = repository

    def list_revocations(self, call: Call) -> list[Revocation]:
        """The revoked certificates that this server knows. This also works while the database is lost."""
        self._authorizer.authorize(call, "manage servers", audit="never")
        return self._revocation_list.revocations

    async def is_revoked(self, call: Call, key: str) -> bool:
        """Raises InvalidValue, and DatabaseUnavailable if this server cannot know that yet."""
        self._authorizer.authorize(call, NO_ROLE_REQUIRED, audit="never")
        _require_key_hash(key)
        await self._policy.ensure_loaded()
        return key in self._revocation_list.revoked_keys

    async def list_client_certificates(self, call: Call, name: str) -> list[Certificate]:
        """The certificates that `replace_client_key` has recorded, and that are not revoked. Raises InvalidValue."""
        self._authorizer.authorize(call, "manage servers", audit="never")
        return await self._executor(self._repository.list_client_certificates, require_valid_name("certificate", name).lower())

    async def replace_client_key(self, call: Call, certificate: Certificate) -> None:
        """Make this key the only valid one of a client. Raises InvalidValue."""
        permit = self._authorizer.authorize(call, "manage servers", audit="later")
        checked = _validate_revocable_certificate(certificate._replace(name=certificate.name.lower()))
        if checked.key in self._revocation_list.revoked_keys:
            raise InvalidValue(f"this key of {checked.name} is revoked", next_step="delete /etc/ssoctl/tls there, and run site.yml")
        permit.audit("replace client key", f"{checked.name} {checked.key}")
        await self._executor(self._repository.replace_client_key, checked, self._node.clock.now().utc)
        await self._node_sync.sync_and_wait()
        await self._policy.reload([])

    async def revoke(self, call: Call, certificate: Certificate) -> None:
        """Revoke a certificate. Raises InvalidValue, and LastCertificateOfServer if an enrolled server has no other one."""
        permit = self._authorizer.authorize(call, "manage servers", audit="later")
        now = self._node.clock.now().utc
        checked = _validate_revocable_certificate(certificate)
        permit.audit("revoke certificate", f"{checked.name} {checked.key}")
        await self._executor(self._repository.revoke, checked, now)
        await self._node_sync.sync_and_wait()
        await self._policy.reload([])

    async def undo_revocation(self, call: Call, key: str) -> None:
        """Remove a certificate from the list. Raises RevocationNotFound."""
        self._authorizer.authorize(call, "manage servers", audit=("restore certificate", key))
        await self._node_sync.sync_and_wait()
        await self._policy.reload([])
        revocations = [LedgerRevocation(*each) for each in self._revocation_list.revocations if each.key == key]
        if not revocations:
            raise RevocationNotFound(f"no certificate with the key {key} is refused")
        node = self._node
        if node.certificate.removal_message is not None and node.keyring is None:
            raise node.no_keyring_error()  # no other server listens to this one, so it must sign
        records = {cancel_revocation_record(each) for each in (*revocations, *node.ledger.revocations) if each.key == key}
        tags = sign_ledger_records(records, node.keyring, self._random)
        await self._executor(self._repository.cancel_revocation, revocations[0].name, key, tags)
        await self._ledger_sync.add_and_sync(Ledger(node.ledger.environment, records=tuple(records)))
        await self._policy.reload([])


def _require_key_hash(key: str) -> None:
    if not re.fullmatch("[0-9a-f]{64}", key):
        raise InvalidValue("the key is not the SHA-256 of a public key in hex", next_step="use `ssoctl servers revoke FILE`")


def _validate_revocable_certificate(certificate: Certificate) -> Certificate:
    _require_key_hash(certificate.key)
    try:
        expires_at = certificate.expires_at.astimezone(UTC)
    except OverflowError:
        raise InvalidValue("the expiry time is out of range", next_step="give the time that the certificate names") from None
    return certificate._replace(name=require_valid_name("certificate", certificate.name), expires_at=expires_at)
