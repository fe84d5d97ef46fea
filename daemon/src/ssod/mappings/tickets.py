"""Issues and redeems tickets. A caller sends a ticket to a trusted program, which redeems it within minutes for the caller's
credentials.
"""

from datetime import UTC, datetime

from ssod.access.authorizer import Permit
from ssod.common.ports import Call
from ssod.core import tickets
from ssod.core.crypto import envelope
from ssod.core.ha.health_messages import not_backed_up_error
from ssod.core.tickets import Ticket
from ssod.db.records import Application
from ssod.errors import AuditUnavailable, CiphertextRejected, TicketRejected, TicketsNotAllowed, UnknownKeyId, VersionConflict
from ssod.mappings.credentials import CredentialService, DecryptedCredentials
from ssod.mappings.service import format_mapping_key_ids
from ssod.mappings.ticket_repository import TicketRepository
from ssod.node.context import ServiceBase, ServiceContext
from ssod.system import audit_barrier


class TicketService(ServiceBase):
    def __init__(self, context: ServiceContext, repository: TicketRepository, credentials: CredentialService) -> None:
        super().__init__(context)
        self._repository = repository
        self._credentials = credentials

    async def issue(self, call: Call, application_name: str) -> tuple[str, datetime]:
        """Return a ticket for the caller, as text, and when it expires."""
        application = await self._policy.load_application(application_name)
        permit = self._authorizer.authorize(call, "issue ticket", application, audit="later")
        self._authorizer.authorize(call, "look up own credentials", application, audit="never")
        self._credentials.require_enabled_application(application)
        self._require_tickets_allowed(application)
        # `keyring_for_decryption` also returns the keyring while the master is lost, so this server can still issue tickets then.
        keyring = self._node.keyring_for_decryption()
        if not keyring.backed_up:
            raise not_backed_up_error(keyring)
        self._node.view.lost_changes.raise_if_secret_retired(keyring)
        permit.audit("issue ticket", application.name, keyring.current.id.hex())
        now = int(self._node.clock.now().utc.timestamp())
        ticket = Ticket(
            self._random(tickets.TICKET_ID_BYTES),
            self._node.state.server,
            call.caller.name,
            sorted(call.caller.principals),
            now,
            now + application.flags.ticket_timeout,
        )
        sealed = keyring.encrypt(tickets.ticket_ciphertext_place(application.name), tickets.encode_ticket(ticket), self._random)
        return envelope.envelope_to_text(sealed, tickets.TICKET_PREFIX), datetime.fromtimestamp(ticket.expires_at, UTC)

    async def redeem(self, call: Call, application_name: str, text: str, sender: str | None) -> DecryptedCredentials:
        """Return the credentials of the caller who requested the ticket. Raises TicketRejected with the reason."""
        application = await self._policy.load_application(application_name)
        permit = self._authorizer.authorize(call, "redeem ticket", application, audit="later")
        self._authorizer.require_application_enabled(application)
        self._require_tickets_allowed(application)
        try:
            return await self._redeem(permit, application, text, sender)
        except TicketRejected as rejection:
            permit.audit("redeem ticket", application.name, outcome=rejection.problem)
            raise

    async def _redeem(self, permit: Permit, application: Application, text: str, sender: str | None) -> DecryptedCredentials:
        now = self._node.clock.now().utc
        ticket = self._decrypt(application, text)
        tickets.validate_ticket(ticket, now.timestamp(), sender, validated=application.flags.tickets_validated)
        # If the caller may no longer use the application, refuse a ticket that was issued earlier too.
        self._authorizer.authorize(Call(ticket.holder, ""), "look up own credentials", application, audit="never")
        self._credentials.require_enabled_application(application)
        sealed, cached_at = await self._credentials.find_mapping(application, ticket.holder, ticket.server)
        if application.flags.tickets_single_use and not await self._mark_redeemed(ticket, now):
            raise TicketRejected(
                "the ticket has been redeemed already", next_step="issue a new one: each ticket can be used only once"
            )
        # Write the audit line only after the check for a second use. Otherwise, the log would say that the second use was allowed.
        try:
            permit.audit("redeem ticket", f"{application.name}/{sealed.mapping.principal}", format_mapping_key_ids(sealed.mapping))
            await audit_barrier.wait_for_audit_lines()
        except AuditUnavailable:
            audit_barrier.forget_audit_batches()
            # The caller gets no credentials, because the audit log cannot be written. So make the ticket valid again.
            await self._executor(self._repository.unmark_redeemed, ticket.id)
            raise
        return self._credentials.decrypt(application, sealed, cached_at)

    def _decrypt(self, application: Application, text: str) -> Ticket:
        try:
            sealed = envelope.envelope_from_text(text, tickets.TICKET_PREFIX)
            plaintext = self._node.keyring_for_decryption().decrypt(tickets.ticket_ciphertext_place(application.name), sealed)
        except UnknownKeyId as error:
            raise TicketRejected(f"the ticket does not open here: {error.detail}", next_step="issue a new one") from None
        except CiphertextRejected:
            raise TicketRejected(
                f"this is not a ticket of application {application.name}: it belongs to another application, or was altered",
                next_step="pass the ticket on unchanged and complete",
            ) from None
        return tickets.decode_ticket(plaintext)

    async def _mark_redeemed(self, ticket: Ticket, now: datetime) -> bool:
        expires_at = datetime.fromtimestamp(ticket.expires_at, UTC)
        try:
            return await self._executor(self._repository.mark_redeemed, ticket.id, expires_at, now)
        except VersionConflict:  # another request has redeemed it at the same moment
            return False

    @staticmethod
    def _require_tickets_allowed(application: Application) -> None:
        if not application.flags.tickets_allowed:
            raise TicketsNotAllowed(f"application {application.name} has no tickets", next_step="set its flag tickets_allowed")
