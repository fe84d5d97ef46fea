"""`ssoctl secret rotate`: replaces the master secret in steps. Each step can be interrupted; the next run continues where it
stopped.
"""

from __future__ import annotations

import time
from collections.abc import Iterator
from typing import Annotated

import typer

from ssod.cli.common.client import path_of
from ssod.cli.common.errors import Refused
from ssod.cli.common.files import refuse_bad_target
from ssod.cli.common.output import say, show, show_document, warn
from ssod.cli.common.progress import progress
from ssod.cli.common.prompts import confirm
from ssod.cli.common.responses import ReEncrypted, ValuePlace
from ssod.cli.common.session import AsJson, DryRun, Session, Yes, session_of
from ssod.cli.common.steps import Act
from ssod.cli.common.tables import rotation_facts
from ssod.cli.secret import backup_file
from ssod.cli.secret.backup_keys import Output, PassphraseFile, Protection, Recipients, Reminder, protection_of
from ssod.schemas.secret import Prepared, Pruned, Rotation, Switched

LOOK = "ssoctl secret rotation"
BATCH = 250
# Re-encrypt all values in at most this many passes. A pass skips a value that somebody is writing at that moment. If this value is
# still encrypted with an old secret afterwards, the next pass re-encrypts it.
PASSES = 10

Rate = Annotated[
    int,
    typer.Option(
        "--rate",
        min=0,
        metavar="N",
        help="Re-encrypt at most N values per second, to limit the load on the database; 0 for no limit.",
    ),
]


def show_rotation(context: typer.Context, as_json: AsJson = False) -> None:
    """Show the progress of a rotation: the next secret, and how many values are still under a retired one."""
    answer = session_of(context).client.read(path_of("secret", "rotation"), Rotation)
    if as_json:
        show_document(answer.raw)
    else:
        show(rotation_facts(answer.document))


def rotate(
    context: typer.Context,
    *,
    output: Output,
    passphrase_file: PassphraseFile = None,
    recipients: Recipients = None,
    reminder: Reminder = None,
    without: Annotated[
        list[str] | None,
        typer.Option(
            "--without", metavar="SERVER", help="Rotate even if this server does not have the next secret; can be repeated."
        ),
    ] = None,
    rate: Rate = 12_000,
    yes: Yes = False,
) -> None:
    """Rotate the master secret: generate, back up, distribute, switch, re-encrypt. Requests continue to work.

    After an interruption, run the command again: it continues where it stopped.
    """
    refuse_bad_target(output)
    session = session_of(context)
    found = session.client.read(path_of("secret", "rotation"), Rotation).document
    if found.next is None and found.left:
        say(f"the rotation to {found.current_key_id} is not finished, and continues now. To rotate again, run this once more")
        protection = protection_of(passphrase_file, recipients or [], reminder)
    else:
        confirm("rotate the master secret of this environment", yes=yes)
        protection = protection_of(passphrase_file, recipients or [], reminder)
        _switch(session, output, protection, without or [])
    _re_encrypt_all(session, rate)
    verified = backup_file.make(session, output.absolute(), protection).document
    say(f"{output} is a verified backup with {verified.current_key_id} as the current secret: take a copy to another place")
    say("the retired secret stays in the keyring, for older copies of the database; see `ssoctl secret prune`")


def _switch(session: Session, output: Output, protection: Protection, without: list[str]) -> None:
    client = session.client
    path = ("secret", "rotation")
    prepare = Act("the next master secret was generated", LOOK)
    prepared = client.act("POST", path_of(*path, "prepare"), {}, Prepared, prepare).document
    say(f"1/5 the next secret is {prepared.next_key_id}" + ("" if prepared.changed else ", generated before"))
    verified = backup_file.make(session, output.absolute(), protection).document
    say(f"2/5 {output} is a verified backup, with {', '.join(verified.key_ids)}")
    switch = Act(f"{prepared.next_key_id} became the current secret", LOOK)
    switched = client.act("POST", path_of(*path, "switch"), {"without": without}, Switched, switch).document
    say(f"3/5 {len(switched.servers)} servers hold it" + (f", and not: {', '.join(without)}" if without else ""))
    say(f"4/5 it is the current secret: {switched.current_key_id}")


def _re_encrypt_all(session: Session, rate: int) -> None:
    path = path_of("secret", "rotation")
    left = session.client.read(path, Rotation).document.left
    began, count = time.monotonic(), 0
    done = list(session.journal.done)
    damaged: list[ValuePlace] = []
    with progress(left, "values") as advance:
        for _ in range(PASSES):
            damaged = []
            for batch in _one_pass(session):
                count += batch.renewed
                damaged += batch.damaged
                # After an interruption, report one line for all batches together.
                session.journal.done[:] = [*done, Act(f"{count} values were re-encrypted", LOOK)]
                advance(count, count)
                _slow_down(began, count, rate)
            left = session.client.read(path, Rotation).document.left
            if left <= len(damaged):
                break
    for place in damaged:
        warn(f"{place.kind} {place.application}/{place.owner}, field {place.field} does not open, and was not changed")
    if left:
        raise Refused(
            f"{left} values are under a retired secret still, which stays in the keyring",
            conditions=[f"{len(damaged)} of them do not open: they are damaged"] if damaged else [],
            next_step="write the damaged values again, then repeat this command" if damaged else "run this again",
        )
    say(f"5/5 {count} values were re-encrypted in {time.monotonic() - began:.1f} s; none is under a retired secret")


def _one_pass(session: Session) -> Iterator[ReEncrypted]:
    after = None
    act = Act("a batch of values was re-encrypted", LOOK)
    while True:
        body = {"after": after, "limit": BATCH}
        batch = session.client.act("POST", path_of("secret", "rotation", "renew"), body, ReEncrypted, act).document
        yield batch
        if batch.last is None:
            return
        after = {name: getattr(batch.last, name) for name in batch.last.__struct_fields__}


def _slow_down(began: float, count: int, rate: int) -> None:
    if rate:
        time.sleep(max(0.0, began + count / rate - time.monotonic()))  # the caller asked for this rate, to spare the database


def prune(
    context: typer.Context,
    *,
    days: Annotated[int, typer.Option("--days", min=0, help="Keep secrets that were retired within this many days.")] = 400,
    keep: Annotated[int, typer.Option("--keep", min=0, help="Keep this many of the last retired secrets, whatever their age.")] = 2,
    dry_run: DryRun = False,
    yes: Yes = False,
    as_json: AsJson = False,
) -> None:
    """Forget retired secrets. What they encrypted can then no longer be decrypted, for example in older copies of the database, or
    in files of other programs.

    A secret that encrypts a value in the database is always kept. Earlier backups still contain all secrets.
    """
    client = session_of(context).client
    body = {"days": days, "count": keep}
    path = path_of("secret", "prune")
    would = client.compute(path, {**body, "dry_run": True}, Pruned)
    if would.document.pruned and not dry_run:
        confirm(f"forget {len(would.document.pruned)} retired secrets: {', '.join(would.document.pruned)}", yes=yes)
    act = Act("retired secrets were forgotten", "ssoctl secret show")
    answer = client.act("POST", path, body, Pruned, act) if would.document.pruned and not dry_run else would
    if as_json:
        show_document(answer.raw)
        return
    for key_id in answer.document.pruned:
        say(f"{key_id} {'would be' if dry_run else 'is'} forgotten")
    for kept in answer.document.kept:
        say(f"{kept.key_id} stays: {kept.reason}")
    if not answer.document.pruned and not answer.document.kept:
        say("there is no retired secret")
