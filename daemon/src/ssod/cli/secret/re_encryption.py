"""Makes the master re-encrypt all values that are under a retired secret, after a rotation or a restore."""

import time
from collections.abc import Iterator
from typing import NamedTuple

from ssod.cli.common.client import api_path
from ssod.cli.common.errors import CommandRefused
from ssod.cli.common.output import warn
from ssod.cli.common.progress import progress_bar
from ssod.cli.common.session import CliSession
from ssod.cli.common.steps import ChangeStep
from ssod.schemas.secret import RenewedValues, Rotation, ValuePlace

SHOW_ROTATION_COMMAND = "ssoctl secret rotation"
RE_ENCRYPT_BATCH_SIZE = 1000
# Re-encrypt all values in at most this many passes. A pass skips a value that somebody is writing at that moment. If this value is
# still encrypted with an old secret afterwards, the next pass re-encrypts it.
MAX_RE_ENCRYPT_PASSES = 10
# Values per second.
DEFAULT_RATE = 12_000


class ReEncrypted(NamedTuple):
    """`left` values are still under a retired secret. Of those, the `damaged` ones cannot be decrypted."""

    renewed: int
    left: int
    damaged: int


def re_encrypt_all(session: CliSession, rate: int) -> ReEncrypted:
    """`rate` is in values per second, or 0 for no limit."""
    path = api_path("secret", "rotation")
    remaining = session.client.get(path, Rotation).document.left
    started, count = time.monotonic(), 0
    earlier_steps = list(session.steps.done)
    damaged: list[ValuePlace] = []
    with progress_bar(remaining, "values") as advance:
        for _unused in range(MAX_RE_ENCRYPT_PASSES):
            damaged = []
            for batch in _re_encrypt_batches(session):
                count += batch.renewed
                damaged += batch.damaged
                for old in batch.unreadable:
                    warn(f"version {old.field} of {old.application}/{old.owner} is damaged, and was marked as unreadable")
                # After an interruption, report one line for all batches together.
                session.steps.done[:] = [*earlier_steps, ChangeStep(f"{count} values were re-encrypted", SHOW_ROTATION_COMMAND)]
                advance(count, count)
                _sleep_to_limit_rate(started, count, rate)
            remaining = session.client.get(path, Rotation).document.left
            if remaining <= len(damaged):
                break
    for place in damaged:
        warn(f"{place.kind} {place.application}/{place.owner}, field {place.field} cannot be decrypted, and was not changed")
    return ReEncrypted(count, remaining, len(damaged))


def incomplete_error(result: ReEncrypted) -> CommandRefused:
    return CommandRefused(
        f"{result.left} values are still encrypted with a retired secret, which stays in the keyring",
        conditions=[f"{result.damaged} of them are damaged and cannot be decrypted"] if result.damaged else [],
        next_step="write the damaged values again, then repeat this command" if result.damaged else "run this again",
    )


def _re_encrypt_batches(session: CliSession) -> Iterator[RenewedValues]:
    after = None
    step = ChangeStep("a batch of values was re-encrypted", SHOW_ROTATION_COMMAND)
    while True:
        body = {"after": after, "limit": RE_ENCRYPT_BATCH_SIZE}
        batch = session.client.send_change("POST", api_path("secret", "rotation", "renew"), body, RenewedValues, step).document
        yield batch
        if batch.last is None:
            return
        after = batch.last


def _sleep_to_limit_rate(started: float, count: int, rate: int) -> None:
    if rate:
        time.sleep(max(0.0, started + count / rate - time.monotonic()))  # the caller asked for this rate, to spare the database
