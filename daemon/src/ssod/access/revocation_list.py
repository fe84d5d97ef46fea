"""Keeps this server's list of revoked certificates: those in the database, and those in its ledger."""

from collections.abc import Callable, Iterable, Sequence

from msgspec.structs import astuple

from ssod.core.durations import format_timestamp
from ssod.core.ha.ledger import LedgerRevocation
from ssod.db.records import Revocation
from ssod.errors import CertificateRevoked


class RevocationList:
    def __init__(self, on_change: Callable[[], None] = lambda: None) -> None:
        self._on_change = on_change
        self.revocations: list[Revocation] = []
        self.revoked_keys: dict[str, Revocation] = {}
        # A restored database may lack some of those in the ledger.
        self._stored_revocations: Sequence[Revocation] = ()
        self._ledger_revocations: Sequence[Revocation] = ()

    def set_stored_revocations(self, revocations: Sequence[Revocation]) -> None:
        self._stored_revocations = revocations
        self._merge_revocations()

    def set_ledger_revocations(self, revocations: Iterable[LedgerRevocation]) -> None:
        """Refuse these certificates, even if the database does not list them."""
        self._ledger_revocations = [Revocation(*astuple(each)) for each in revocations]
        self._merge_revocations()

    def reject_revoked_certificate(self, key: str) -> None:
        revocation = self.revoked_keys.get(key)
        if revocation is not None:
            raise CertificateRevoked(
                f"the certificate of {revocation.name} has been revoked since {format_timestamp(revocation.revoked_at)}",
                next_step="a server gets a new certificate from add_server.yml. For a program or a person, run issue_certificate.yml."
                " On a client, delete /etc/ssoctl/tls, and run site.yml",
            )

    def _merge_revocations(self) -> None:
        merged = sorted({(each.key, each.serial): each for each in (*self._ledger_revocations, *self._stored_revocations)}.values())
        if merged != self.revocations:
            self.revocations, self.revoked_keys = merged, {each.key: each for each in merged}
            self._on_change()
