"""All limits for what people and programs may send. A test checks that the table in docs/reference/api.md shows the same limits."""

from typing import Final, Literal, NamedTuple

LimitUnit = Literal["bytes", "characters", "entries", "seconds", ""]


def format_byte_size(size: int) -> str:
    for unit, shift in (("MiB", 20), ("KiB", 10)):
        if size and size % (1 << shift) == 0:
            return f"{size >> shift} {unit}"
    return f"{size:,} bytes"


class ApiLimit(NamedTuple):
    """`description` is limited to `maximum`. `response` is the answer to a request beyond the limit."""

    description: str
    maximum: int
    unit: LimitUnit
    response: str

    def __str__(self) -> str:
        """The limit as docs/reference/api.md shows it."""
        return format_byte_size(self.maximum) if self.unit == "bytes" else f"{self.maximum:,} {self.unit}".strip()


ALL_API_LIMITS: Final[list[ApiLimit]] = []


def _register_api_limit(maximum: int, unit: LimitUnit, description: str, response: str = "400 malformed-request") -> int:
    ALL_API_LIMITS.append(ApiLimit(description, maximum, unit, response))
    return maximum


MAX_REQUEST_HEAD_BYTES: Final = _register_api_limit(
    64 << 10, "bytes", "the path and the headers of a request", "431 head-too-large"
)
MAX_REQUEST_BODY_BYTES: Final = _register_api_limit(16 << 20, "bytes", "the body of a request", "413 body-too-large")
# Ciphertexts are a third longer than their values. So this limit is higher: a client that has encrypted the values of the largest
# body must be able to send their ciphertexts in one body too.
MAX_CIPHERTEXT_BODY_BYTES: Final = _register_api_limit(
    24 << 20, "bytes", "a body of ciphertexts, such as that of `decrypt`", "413 body-too-large"
)
# This leaves room for a configuration that was stored before MAX_CONFIG_BYTES applied.
MAX_IMPORT_BODY_BYTES: Final = _register_api_limit(96 << 20, "bytes", "the body of an import", "413 body-too-large")
# `ssod` reads a body up to this size before it checks the sender's roles. For a larger body, it checks the roles first.
MAX_BODY_BYTES_WITHOUT_ROLE: Final = _register_api_limit(
    64 << 10, "bytes", "the body of a request that needs no role", "413 body-too-large"
)
MAX_CONCURRENT_BODY_BYTES: Final = _register_api_limit(
    128 << 20, "bytes", "all bodies above 64 KiB that `ssod` is reading at the same time", "503 too-busy, after a wait"
)
MAX_UNREAD_RESPONSE_BYTES: Final = _register_api_limit(
    64 << 20, "bytes", "all answers above 64 KiB that clients have not read yet", "the slowest client is disconnected"
)
REQUEST_STALL_TIMEOUT_SECONDS: Final = _register_api_limit(
    15, "seconds", "the time for the headers, and for each 512 KiB of the body", "408 request-timeout"
)
MIN_BODY_BYTES_PER_TIMEOUT: Final = 512 << 10
# The OpenBao agent, a client of the API, writes configurations to files. It reads a configuration again after this many seconds, so
# that a change is in the file within five seconds.
OPENBAO_AGENT_REFRESH_SECONDS: Final = 3
MAX_LONG_POLL_SECONDS: Final = _register_api_limit(3600, "seconds", "`wait`", "not refused: `ssod` waits 3,600 s")

MAX_BATCH_ENTRIES: Final = _register_api_limit(
    1000, "entries", "the values or mappings in a batch, or the entries of one kind in an import"
)
MAX_FIELD_VALUE_LENGTH: Final = _register_api_limit(1 << 20, "characters", "a value in a configuration or in credentials")
MAX_CONFIG_BYTES: Final = _register_api_limit(
    MAX_REQUEST_BODY_BYTES,
    "bytes",
    "all values of a configuration, in UTF-8; a larger one that is stored or exported may stay, but not grow",
    "422 invalid-value",
)
MIN_GENERATED_LENGTH: Final = 4
MAX_GENERATED_LENGTH: Final = _register_api_limit(1024, "characters", "the `length` of a generated value", "422 invalid-value")
MAX_APPLICATION_FIELDS: Final = _register_api_limit(1000, "entries", "the fields of an application")
MAX_APPLICATION_MEMBERS: Final = _register_api_limit(
    5000,
    "entries",
    "the users of an application, and its administrators; a longer list that is stored or exported may stay",
    "422 invalid-value",
)
MAX_OPENBAO_VERSIONS: Final = _register_api_limit(10_000, "entries", "`versions` in the OpenBao API")
MAX_NAMED_SERVERS: Final = _register_api_limit(10_000, "entries", "`servers` and `without`")
MAX_ROLE_MEMBERS: Final = _register_api_limit(1000, "entries", "the members of a role")
MAX_ENCRYPTION_CONTEXT_LENGTH: Final = _register_api_limit(512, "characters", "`context`")
MAX_NAME_LENGTH: Final = _register_api_limit(
    128, "characters", "the name of an application, a configuration, a field, a server or a certificate", "422 invalid-value"
)
# systemd writes both names into a socket address, which has no room for more.
MAX_UNIT_AND_CREDENTIAL_LENGTH: Final = _register_api_limit(
    83, "characters", "the names of a unit and its credential together", "422 invalid-value"
)
MAX_MEMBER_LENGTH: Final = _register_api_limit(
    256, "characters", "a principal of an application or a role (in an import: as for a mapping)"
)
MAX_MAPPING_PRINCIPAL_LENGTH: Final = _register_api_limit(
    300, "characters", "the principal of a mapping", "422 invalid-value; in a body, 400 malformed-request"
)
MAX_EXTERNAL_ID_LENGTH: Final = _register_api_limit(512, "characters", "`external_id`")
MAX_MAPPING_POSITION: Final = _register_api_limit(1_000_000, "", "`position`")
MAX_FREE_TEXT_LENGTH: Final = _register_api_limit(4096, "characters", "`description`, `contact`, `reminder`, `place`, or a share")
MAX_FIELD_LABEL_LENGTH: Final = _register_api_limit(256, "characters", "the label of a field")
MAX_SERVER_ADDRESS_LENGTH: Final = _register_api_limit(300, "characters", "the address of a server")
MAX_TICKET_LIFETIME_SECONDS: Final = _register_api_limit(86_400, "seconds", "`ticket_timeout`")
MAX_HISTORY_VERSIONS: Final = _register_api_limit(1000, "", "`versions` in the `history` of an application")
MAX_HISTORY_DAYS: Final = _register_api_limit(36_500, "", "`days` in the `history` of an application")
MAX_VERSION_NUMBER: Final = _register_api_limit(2**31 - 1, "", "the number of a version")
MAX_PAUSE_REASON_LENGTH: Final = _register_api_limit(200, "characters", "the reason of a pause")
MAX_TAKEOVER_PAUSE_SECONDS: Final = _register_api_limit(31_536_000, "seconds", "`seconds` of a pause")
MAX_PEER_TIMEOUT_SECONDS: Final = _register_api_limit(60, "seconds", "`timeout`, for the answers of other servers")

# `age` takes 12 s to open a backup for 1,000 recipients, and four times as long for twice as many. ssoctl waits only 180 s.
MAX_BACKUP_RECIPIENTS: Final = _register_api_limit(1000, "entries", "the recipients of a backup")
MAX_SHAMIR_SHARES: Final = _register_api_limit(255, "entries", "the shares of an identity")
MAX_SECRET_BACKUP_BYTES: Final = _register_api_limit(1_000_000, "bytes", "a backup of the master secret", "422 backup-damaged")
MAX_PRUNE_DAYS: Final = _register_api_limit(36_500, "", "`days` of `prune`")
MAX_PRUNE_COUNT: Final = _register_api_limit(1000, "", "`count` of `prune`")

# Without the database, a server learns of no change. So it ends a long poll after this time (seconds), and the caller asks another.
OFFLINE_LONG_POLL_SECONDS: Final = 5.0
