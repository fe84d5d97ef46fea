"""The last known status of this server's sealed file, memory, certificate, lease and takeovers."""

from collections.abc import Callable, Iterable
from datetime import datetime

import msgspec

from ssod.core.ha.health_messages import server_removed_message
from ssod.core.ha.takeover import TakeoverState


class SealedFileStatus:
    """The sealed copy or cache on this host's disk."""

    key_id: str | None = None  # of its current secret; None if the file is missing or outdated
    sealing_key: str | None = None  # the name of the key that encrypts it
    problem: str | None = None

    def set_key_id(self, key_id: bytes | None) -> None:
        self.key_id = key_id.hex() if key_id is not None else None

    def set_sealing_key(self, name: str | None) -> None:
        self.sealing_key = name

    def set_problem(self, problem: str | None, warn: Callable[[str], None] | None = None) -> None:
        """Checks repeat every few seconds, so `warn` is called only for a new problem."""
        if warn is not None and problem is not None and problem != self.problem:
            warn(problem)
        self.problem = problem

    def set_write_error(self, error: OSError, warn: Callable[[str], None]) -> None:
        self.set_problem(f"the keyring could not be sealed on this host's disk: {error.strerror or error}", warn)


class MemoryStatus:
    problem: str | None = None  # set if keys can reach swap or a core dump

    def set_problem(self, problem: str | None, warn: Callable[[str], None]) -> None:
        """Checks repeat every few seconds, so `warn` is called only for a new problem."""
        if problem is not None and problem != self.problem:
            warn(problem)
        self.problem = problem


class KeyRefusal(msgspec.Struct, frozen=True):
    """`by` has refused this server's `key` as revoked, after `cancellations` of its revocations had been cancelled."""

    by: str
    key: str
    cancellations: int


class CertificateStatus:
    key = ""  # as a revocation names it
    expires_at: datetime | None = None
    expiring_ca: str | None = None  # set if `expires_at` is that of a CA above the certificate, which expires earlier
    removal_message: str | None = None  # set if the certificate is revoked: this server was removed from the environment
    refusal: KeyRefusal | None = None  # how a server that cannot read the revocation learns of its removal
    renewal_problem: str | None = None  # set if a certificate of the user's own CA was not renewed

    def set_key(self, key: str) -> None:
        self.key = key

    def set_expiry(self, expires_at: datetime, ca_name: str | None = None) -> None:
        self.expires_at, self.expiring_ca = expires_at, ca_name

    def set_revoked(self, since: datetime | None) -> None:
        self.removal_message = server_removed_message(since) if since is not None else None

    def set_refusal(self, refusal: KeyRefusal | None) -> None:
        self.refusal = refusal

    def set_renewal_problem(self, problem: str | None, warn: Callable[[str], None]) -> None:
        """Checks repeat every few seconds, so `warn` is called only for a new problem."""
        if problem is not None and problem != self.renewal_problem:
            warn(problem)
        self.renewal_problem = problem

    def has_expired(self, now: datetime) -> bool:
        return self.expires_at is not None and self.expires_at < now


class MasterLeaseStatus:
    confirmed_at: float | None = None  # when the database last confirmed this server's mastership, by its own clock
    # The epoch and the last confirmation of a mastership that has ended, while the database does not know that yet.
    pending_step_down: tuple[int, float | None] | None = None
    lapsed_until = float("-inf")  # when the last confirmation that was too late arrived (monotonic seconds)

    def note_lapse(self, until: float) -> None:
        self.lapsed_until = until

    def set_confirmed_at(self, at: float) -> None:
        self.confirmed_at = at

    def queue_step_down(self, epoch: int, confirmed_at: float | None) -> None:
        self.pending_step_down = (epoch, confirmed_at)

    def clear_step_down(self) -> None:
        self.pending_step_down = None


class TakeoverStatus:
    state: TakeoverState | None = None  # as last read from the database
    problems: tuple[str, ...] = ("it has not been checked yet",)  # why this server could not be the master
    ruled_out_at: float | None = None  # when the last read began, if it showed that no standby takes over (monotonic seconds)

    def set_ruled_out_at(self, at: float | None) -> None:
        self.ruled_out_at = at

    def set_state(self, state: TakeoverState | None) -> None:
        self.state = state

    def set_problems(self, problems: Iterable[str]) -> None:
        self.problems = tuple(problems)
