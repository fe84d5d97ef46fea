"""`ssoctl secret rotate`: replaces the master secret in steps. Each step can be interrupted; the next run continues where it
stopped.
"""

import time
from typing import Annotated

import typer

from ssod.cli.common.client import api_path
from ssod.cli.common.files import check_output_path
from ssod.cli.common.options import AsJson, DryRun, Yes
from ssod.cli.common.output import echo, print_indented_json, print_json_or_table
from ssod.cli.common.prompts import confirm
from ssod.cli.common.session import CliSession, get_session
from ssod.cli.common.steps import ChangeStep
from ssod.cli.common.tables import rotation_table
from ssod.cli.secret import backup_file
from ssod.cli.secret.backup_keys import BackupProtection, OutputFile, PassphraseFile, Recipients, Reminder, read_backup_protection
from ssod.cli.secret.re_encryption import DEFAULT_RATE, SHOW_ROTATION_COMMAND, incomplete_error, re_encrypt_all
from ssod.schemas.secret import Prepared, Pruned, Rotation, Switched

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
    response = get_session(context).client.get(api_path("secret", "rotation"), Rotation)
    print_json_or_table(response, rotation_table, as_json=as_json)


def rotate(  # noqa: PLR0913  the parameters are the flags
    context: typer.Context,
    *,
    output: OutputFile,
    passphrase_file: PassphraseFile = None,
    recipients: Recipients = None,
    reminder: Reminder = None,
    without: Annotated[
        list[str] | None,
        typer.Option(
            "--without", metavar="SERVER", help="Rotate even if this server does not have the next secret; can be repeated."
        ),
    ] = None,
    rate: Rate = DEFAULT_RATE,
    yes: Yes = False,
) -> None:
    """Rotate the master secret: generate, back up, distribute, switch, re-encrypt. Requests continue to work.

    After an interruption, run the command again: it continues where it stopped. If a server was removed meanwhile, it begins
    again with a new secret.
    """
    check_output_path(output)
    session = get_session(context)
    rotation = session.client.get(api_path("secret", "rotation"), Rotation).document
    if rotation.next is None and rotation.left and not rotation.predates_removal:
        echo(f"the rotation to {rotation.current_key_id} is not finished, and continues now. To rotate again, run this once more")
        protection = read_backup_protection(passphrase_file, recipients or [], reminder)
    else:
        confirm("rotate the master secret of this environment", yes=yes)
        protection = read_backup_protection(passphrase_file, recipients or [], reminder)
        _switch_to_new_secret(session, output, protection, without or [])
    _re_encrypt_all(session, rate)
    verified = backup_file.create_backup(session, output.absolute(), protection).document
    echo(f"{output} is a verified backup with {verified.current_key_id} as the current secret: take a copy to another place")
    echo("the retired secret stays in the keyring, for older copies of the database; see `ssoctl secret prune`")


def _switch_to_new_secret(session: CliSession, output: OutputFile, protection: BackupProtection, without: list[str]) -> None:
    client = session.client
    path = ("secret", "rotation")
    prepare = ChangeStep("the next master secret was generated", SHOW_ROTATION_COMMAND)
    prepared = client.send_change("POST", api_path(*path, "prepare"), {}, Prepared, prepare).document
    echo(f"1/5 the next secret is {prepared.next_key_id}" + ("" if prepared.changed else ", generated before"))
    verified = backup_file.create_backup(session, output.absolute(), protection).document
    echo(f"2/5 {output} is a verified backup, with {', '.join(verified.key_ids)}")
    switch = ChangeStep(f"{prepared.next_key_id} became the current secret", SHOW_ROTATION_COMMAND)
    switched = client.send_change("POST", api_path(*path, "switch"), {"without": without}, Switched, switch).document
    echo(f"3/5 {len(switched.servers)} servers hold it" + (f", and not: {', '.join(without)}" if without else ""))
    echo(f"4/5 it is the current secret: {switched.current_key_id}")


def _re_encrypt_all(session: CliSession, rate: int) -> None:
    started, result = time.monotonic(), re_encrypt_all(session, rate)
    if result.left:
        raise incomplete_error(result)
    echo(f"5/5 {result.renewed} values were re-encrypted in {time.monotonic() - started:.1f} s; none is under a retired secret")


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
    client = get_session(context).client
    body = {"days": days, "count": keep}
    path = api_path("secret", "prune")
    preview = client.post_read_only(path, {**body, "dry_run": True}, Pruned)
    if preview.document.pruned and not dry_run:
        confirm(f"forget {len(preview.document.pruned)} retired secrets: {', '.join(preview.document.pruned)}", yes=yes)
    step = ChangeStep("retired secrets were forgotten", "ssoctl secret show")
    response = client.send_change("POST", path, body, Pruned, step) if preview.document.pruned and not dry_run else preview
    if as_json:
        print_indented_json(response.raw)
        return
    for key_id in response.document.pruned:
        echo(f"{key_id} {'would be' if dry_run else 'is'} forgotten")
    for kept in response.document.kept:
        echo(f"{kept.key_id} stays: {kept.reason}")
    if not response.document.pruned and not response.document.kept:
        echo("there is no retired secret")
