"""All limits for what people and programs may send. A test checks that the table in docs/reference/api.md shows the same limits."""

from __future__ import annotations

from typing import Final, Literal, NamedTuple

Unit = Literal["bytes", "characters", "entries", "seconds", ""]


def format_size(size: int) -> str:
    for unit, shift in (("MiB", 20), ("KiB", 10)):
        if size and size % (1 << shift) == 0:
            return f"{size >> shift} {unit}"
    return f"{size:,} bytes"


class Limit(NamedTuple):
    """`description` is limited to `maximum`. `response` is the answer to a request beyond the limit."""

    description: str
    maximum: int
    unit: Unit
    response: str

    def __str__(self) -> str:
        """The limit as docs/reference/api.md shows it."""
        return format_size(self.maximum) if self.unit == "bytes" else f"{self.maximum:,} {self.unit}".strip()


ALL_LIMITS: Final[list[Limit]] = []


def _limit(maximum: int, unit: Unit, description: str, response: str = "400 malformed-request") -> int:
    ALL_LIMITS.append(Limit(description, maximum, unit, response))
    return maximum


HEAD_BYTES: Final = _limit(64 << 10, "bytes", "the path and the headers of a request", "431 head-too-large")
BODY_BYTES: Final = _limit(16 << 20, "bytes", "the body of a request", "413 body-too-large")
# Ciphertexts are a third longer than their values. So this limit is higher: a client that has encrypted the values of the largest
# body must be able to send their ciphertexts in one body too.
SEALED_BODY_BYTES: Final = _limit(
    24 << 20, "bytes", "a body of ciphertexts, such as that of `decrypt` and `import`", "413 body-too-large"
)
# `ssod` reads a body up to this size before it checks the sender's roles. For a larger body, it checks the roles first.
SMALL_BODY_BYTES: Final = _limit(64 << 10, "bytes", "the body of a request that needs no role", "413 body-too-large")
LARGE_BODIES_BYTES: Final = _limit(
    128 << 20, "bytes", "all bodies above 64 KiB that `ssod` is reading at the same time", "503 too-busy, after a wait"
)
UNREAD_BYTES: Final = _limit(
    64 << 20, "bytes", "all answers above 64 KiB that clients have not read yet", "the slowest client is disconnected"
)
STALL_SECONDS: Final = _limit(15, "seconds", "the time for the headers, and for each 512 KiB of the body", "408 request-timeout")
STALL_BYTES: Final = 512 << 10
# The OpenBao agent, a client of the API, writes configurations to files. It reads a configuration again after this many seconds, so
# that a change is in the file within five seconds.
AGENT_SECONDS: Final = 3
WAIT_SECONDS: Final = _limit(3600, "seconds", "`wait`", "not refused: `ssod` waits 3,600 s")

BATCH: Final = _limit(1000, "entries", "the values or mappings in a batch, or the entries of one kind in an import")
FIELD_CHARACTERS: Final = _limit(1 << 20, "characters", "a value in a configuration or in credentials")
FIELDS: Final = _limit(1000, "entries", "the fields of an application")
MEMBERS: Final = _limit(1000, "entries", "the members of a role")
CONTEXT_CHARACTERS: Final = _limit(512, "characters", "`context`")
NAME_CHARACTERS: Final = _limit(
    128, "characters", "the name of an application, a configuration, a field, a server or a certificate", "422 invalid-value"
)
# systemd writes both names into a socket address, which has no room for more.
UNIT_CHARACTERS: Final = _limit(83, "characters", "the names of a unit and its credential together", "422 invalid-value")
MEMBER_CHARACTERS: Final = _limit(256, "characters", "a principal of an application or a role (in an import: as for a mapping)")
PRINCIPAL_CHARACTERS: Final = _limit(
    300, "characters", "the principal of a mapping", "422 invalid-value; in a body, 400 malformed-request"
)
ACCOUNT_CHARACTERS: Final = _limit(512, "characters", "`external_id`")
POSITION: Final = _limit(1_000_000, "", "`position`")
TEXT_CHARACTERS: Final = _limit(4096, "characters", "`description`, `contact`, `reminder`, `place`, or a share")
LABEL_CHARACTERS: Final = _limit(256, "characters", "the label of a field")
ADDRESS_CHARACTERS: Final = _limit(300, "characters", "the address of a server")
TICKET_SECONDS: Final = _limit(86_400, "seconds", "`ticket_timeout`")
REASON_CHARACTERS: Final = _limit(200, "characters", "the reason of a pause")
PAUSE_SECONDS: Final = _limit(31_536_000, "seconds", "`seconds` of a pause")
ANSWER_SECONDS: Final = _limit(60, "seconds", "`timeout`, for the answers of other servers")

# `age` takes 12 s to open a backup for 1,000 recipients, and four times as long for twice as many. ssoctl waits only 180 s.
RECIPIENTS: Final = _limit(1000, "entries", "the recipients of a backup")
SHARES: Final = _limit(255, "entries", "the shares of an identity")
BACKUP_BYTES: Final = _limit(1_000_000, "bytes", "a backup of the master secret", "422 backup-damaged")
PRUNE_DAYS: Final = _limit(36_500, "", "`days` of `prune`")
PRUNE_COUNT: Final = _limit(1000, "", "`count` of `prune`")
