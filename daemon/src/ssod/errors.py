"""All errors that ssod reports to people and programs, as one tree. `api` turns them into answers of the API.

SsodError
├── Refused                    409  a rule forbids the request in the present state
│   ├── StaleEpoch                  another master has been activated
│   ├── StaleMasterSecret           the master secret has changed meanwhile
│   ├── VersionConflict             somebody else wrote first
│   ├── ConfigDeleted               nothing is generated for it
│   ├── PendingExists, PendingClaimed
│   ├── MasterSecretExists / NoMasterSecret
│   ├── NotMaster, SnapshotsOff
│   ├── ActivationRefused           lists every failed condition
│   ├── RotationRefused             lists every failed condition
│   ├── RestoreRefused              lists every failed condition
│   ├── RollbackRefused             also an undelete or a destroy
│   ├── ApplicationInUse
│   ├── ImportRefused               lists every failed condition
│   ├── WouldLoseData               lists everything that would be lost
│   ├── WouldLockOutCaller
│   ├── UnitCredentialTaken
│   ├── ExternalIdTaken             the external account belongs to another principal
│   ├── NoCredentials
│   ├── RowNotTrusted               no server has signed the row as it is, or somebody has put it back
│   └── ServerIsMaster, LastCertificateOfServer
├── Rejected                   422  the input can be read, but is wrong
│   ├── CiphertextRejected, UnknownKeyId
│   ├── TicketRejected
│   ├── WrongPassphrase, SharesRefused, BackupDamaged, BackupOfAnotherEnvironment, BackupTooOld
│   ├── ApplicationIncomplete       lists everything that is missing
│   └── InvalidValue
├── MalformedRequest           400  the request is wrong (subclasses: 405, 408, 412, 413, 415, 421, 431)
│   └── OpenBaoFeatureNotSupported  a part of the OpenBao API that ssod does not have
├── Forbidden                  403  UnknownCaller, CertificateRevoked, NotEnrolled, SsoDisabled, ApplicationDisabled
│   └── MappingDisabled, TicketsNotAllowed
├── NotFound                   404  the only answer that means that something does not exist
├── Unavailable                503  a temporary problem
│   ├── MasterLost, NoKeyring, NotBackedUp
│   ├── DatabaseUnavailable, DatabaseRolledBack, MastershipUnconfirmed
│   ├── ServerTooSlow               a DatabaseUnavailable for which this host is to blame
│   ├── ServerBusy                  too many large requests at the moment
│   ├── SnapshotFailed              a snapshot could not be made, copied or fetched
│   └── AuditUnavailable
├── DatabaseSchemaRefused           the database's schema does not fit this version; not an answer of the API
└── ConfigurationRefused            the configuration is not valid; not an answer of the API
"""

from collections.abc import Iterable, Sequence

import msgspec

# What msgspec raises for bytes that it cannot read.
MSGSPEC_DECODE_ERRORS = (msgspec.DecodeError, UnicodeDecodeError, RecursionError)


class SsodError(Exception):
    """`detail` says what is wrong, and `next_step` what to do. Without a `next_step`, the error has the usual one of its class.
    `problem` is the name of the error in the API, and never changes.
    """

    status = 500
    problem = "internal"
    title = "internal error"
    default_next_step: str | None = None

    def __init__(self, detail: str, *, next_step: str | None = None, conditions: Sequence[str] = ()) -> None:
        super().__init__(detail)
        self.detail = detail
        self.next_step = next_step if next_step is not None else self.default_next_step
        self.conditions = tuple(conditions)


class Refused(SsodError):
    status = 409


class StaleEpoch(Refused):
    problem, title = "stale-epoch", "another master has been activated"

    def __init__(self, ours: int, database: int, master: str | None) -> None:
        super().__init__(
            f"epoch {ours} was expected; the database is at epoch {database} (master: {master or 'none'})",
            next_step="look at `ssoctl status`; if a change of master is still wanted, run it again",
        )
        self.ours, self.database, self.master = ours, database, master


class StaleMasterSecret(Refused):
    """A value was encrypted with a master secret that is no longer the current one. Get the new keyring, and encrypt the value
    again.
    """

    problem, title = "stale-epoch", "the master secret has changed meanwhile"


class VersionConflict(Refused):
    problem, title = "version-conflict", "somebody else wrote first"


class ConfigDeleted(Refused):
    problem, title = "config-deleted", "the history still has the deleted configuration"


class PendingExists(Refused):
    problem, title = "pending-exists", "the name of the pending value is taken"


class PendingClaimed(Refused):
    problem, title = "pending-claimed", "another run has claimed the pending value"


class MasterSecretExists(Refused):
    problem, title = "secret-exists", "the environment has a master secret"


class NoMasterSecret(Refused):
    problem, title = "no-secret", "the environment has no master secret"


class NotMaster(Refused):
    problem, title = "not-master", "this server is not the active master"


class SnapshotsOff(Refused):
    problem, title = "snapshots-off", "snapshots are switched off"
    default_next_step = "run site.yml with sso_snapshots: true"


class ActivationRefused(Refused):
    problem, title = "activation-refused", "this server cannot become the master"


class RotationRefused(Refused):
    problem, title = "rotation-refused", "the master secret cannot be rotated yet"


class RollbackRefused(Refused):
    problem, title = "rollback-refused", "the history cannot do this"


class RestoreRefused(Refused):
    problem, title = "restore-refused", "the secret cannot be restored here"


class ApplicationInUse(Refused):
    problem, title = "application-in-use", "the application still has data"


class WouldLoseData(Refused):
    problem, title = "data-loss", "stored data would be lost"


class WouldLockOutCaller(Refused):
    problem, title = "would-lock-out", "the caller would lose the role that this takes"


class UnitCredentialTaken(Refused):
    problem, title = "unit-credential-taken", "another application gives the unit this credential"


class ExternalIdTaken(Refused):
    problem, title = "external-id-taken", "the external account belongs to another principal"


class NoCredentials(Refused):
    problem, title = "no-credentials", "the mapping has no credentials"


class RowNotTrusted(Refused):
    problem, title = "row-not-trusted", "a row of the SSO database was changed outside the SSO servers"


class ImportRefused(Refused):
    problem, title = "import-refused", "the store cannot be imported"


class ServerIsMaster(Refused):
    problem, title = "server-is-master", "the server is the master"


class LastCertificateOfServer(Refused):
    problem, title = "last-certificate", "it is the only certificate of an enrolled server"


class Rejected(SsodError):
    status = 422


class CiphertextRejected(Rejected):
    problem, title = "ciphertext-rejected", "the ciphertext does not open here"


class UnknownKeyId(Rejected):
    problem, title = "unknown-key-id", "the keyring has no such key"


class TicketRejected(Rejected):
    problem, title = "ticket-rejected", "the ticket is not redeemed"


class WrongPassphrase(Rejected):
    problem, title = "wrong-passphrase", "the backup does not open with this passphrase or identity"


class SharesRefused(Rejected):
    problem, title = "shares-refused", "the shares do not make an identity"


class BackupDamaged(Rejected):
    problem, title = "backup-damaged", "the backup is cut off or altered"


class BackupOfAnotherEnvironment(Rejected):
    problem, title = "backup-of-another-environment", "the backup belongs to another environment"


class BackupTooOld(Rejected):
    problem, title = "backup-too-old", "the backup lacks a key that the database needs"


class ApplicationIncomplete(Rejected):
    problem, title = "application-incomplete", "the application cannot be enabled yet"


class InvalidValue(Rejected):
    problem, title = "invalid-value", "a value is not allowed"


class MalformedRequest(SsodError):
    status, problem, title = 400, "malformed-request", "the request cannot be read"


class OpenBaoFeatureNotSupported(MalformedRequest):
    problem, title = "not-supported", "ssod does not have this part of the OpenBao API"


class PreconditionNotSupported(MalformedRequest):
    status, problem, title = 412, "precondition-failed", "this request takes no condition in a header"


class BodyTooLarge(MalformedRequest):
    status, problem, title = 413, "body-too-large", "the body is too large"


class RequestHeadTooLarge(MalformedRequest):
    status, problem, title = 431, "head-too-large", "the path and the headers are too large"


class RequestStalled(MalformedRequest):
    status, problem, title = 408, "request-timeout", "the request did not arrive in time"


class WrongContentType(MalformedRequest):
    status, problem, title = 415, "wrong-content-type", "the body must be application/json"


class MethodNotAllowed(MalformedRequest):
    status, problem, title = 405, "method-not-allowed", "this path does not know that method"

    def __init__(self, path: str, allowed: Iterable[str]) -> None:
        self.allowed = ", ".join(sorted(allowed))
        super().__init__(f"{path} takes {self.allowed}")


class WrongHostHeader(MalformedRequest):
    status, problem, title = 421, "wrong-host", "the request is for another host"


class Forbidden(SsodError):
    """`act` and `subject` say what was refused, in the terms of the audit log."""

    status, problem, title = 403, "forbidden", "the caller may not do this"

    def __init__(self, detail: str, *, next_step: str | None = None, act: str = "", subject: str = "") -> None:
        super().__init__(detail, next_step=next_step)
        self.act = act
        self.subject = subject


class UnknownCaller(Forbidden):
    problem, title = "unknown-caller", "the caller is not known here"


class CertificateRevoked(Forbidden):
    problem, title = "certificate-revoked", "the certificate is revoked in this environment"


class NotEnrolled(Forbidden):
    problem, title = "not-enrolled", "the certificate is not that of an enrolled server"


class SsoDisabled(Forbidden):
    problem, title = "sso-disabled", "SSO is disabled in the whole environment"


class ApplicationDisabled(Forbidden):
    problem, title = "application-disabled", "the application is disabled"


class MappingDisabled(Forbidden):
    problem, title = "mapping-disabled", "the mapping is disabled"


class TicketsNotAllowed(Forbidden):
    problem, title = "tickets-not-allowed", "the application has no tickets"


class NotFound(SsodError):
    status = 404


class NoSuchPath(NotFound):
    problem, title = "no-such-path", "there is nothing at this path"
    default_next_step = "see docs/reference/api.md"


class ApplicationNotFound(NotFound):
    problem, title = "application-not-found", "no such application"
    default_next_step = "list those that exist with `ssoctl application list`"


class ConfigNotFound(NotFound):
    problem, title = "config-not-found", "no such configuration"
    default_next_step = "list those that exist with `ssoctl config list APPLICATION`"


class PendingNotFound(NotFound):
    problem, title = "pending-not-found", "the configuration has no pending value"
    default_next_step = "see `ssoctl config history APPLICATION NAME`"


class VersionNotFound(NotFound):
    problem, title = "version-not-found", "the history does not have this version"
    default_next_step = "list the versions with `ssoctl config history` or `ssoctl mapping history`"


class RoleNotFound(NotFound):
    problem, title = "role-not-found", "no such role"
    default_next_step = "list those that exist with `ssoctl role list`"


class UnitCredentialNotFound(NotFound):
    problem, title = "unit-credential-not-found", "the unit is given no such credential"
    default_next_step = "list those that exist with `ssoctl unit-credential list APPLICATION`"


class MappingNotFound(NotFound):
    problem, title = "mapping-not-found", "no such mapping"
    default_next_step = "list those that exist with `ssoctl mapping list APPLICATION`"


class ServerNotFound(NotFound):
    problem, title = "server-not-found", "no such server"
    default_next_step = "list those that exist with `ssoctl servers list`"


class RevocationNotFound(NotFound):
    problem, title = "revocation-not-found", "no such revocation"
    default_next_step = "list those that exist with `ssoctl servers revoked`"


class Unavailable(SsodError):
    status = 503


class MasterLost(Unavailable):
    problem, title = "master-lost", "the master secret server is lost; nothing new can be encrypted"


class NoKeyring(Unavailable):
    problem, title = "no-keyring", "this server holds no keyring"


class NotBackedUp(Unavailable):
    problem, title = "not-backed-up", "the master secret has no verified backup"


class DatabaseUnavailable(Unavailable):
    problem, title = "database-unavailable", "the SSO database cannot be reached"


class ServerTooSlow(DatabaseUnavailable):
    title = "this server is too slow"
    default_next_step = "repeat this. If it fails again, find out what takes this host's CPU time, or use another server"


class DatabaseRolledBack(Unavailable):
    problem, title = "database-rolled-back", "the SSO database has lost changes"


class MastershipUnconfirmed(Unavailable):
    problem, title = "mastership-unconfirmed", "this master cannot confirm its mastership in the SSO database"


class ServerBusy(Unavailable):
    problem, title = "too-busy", "this server is being sent too much at once"


class SnapshotFailed(Unavailable):
    problem, title = "snapshot-failed", "the snapshot could not be made or copied"


class AuditUnavailable(Unavailable):
    problem, title = "audit-unavailable", "the audit log cannot be written; without audit, no act"


class ConfigurationRefused(SsodError):
    problem, title = "configuration-refused", "the configuration is refused"


class DatabaseSchemaRefused(SsodError):
    """This version of ssod cannot use the schema of the SSO database, or must not update it."""
