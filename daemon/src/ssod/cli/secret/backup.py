"""`ssoctl backup`: checks backups, and divides the key that opens them into shares. `ssoctl secret` makes and restores backups."""

import base64
from pathlib import Path
from typing import Annotated

import typer

from ssod.cli.common.client import api_path
from ssod.cli.common.errors import CommandRefused, UsageError
from ssod.cli.common.files import read_file_or_stdin
from ssod.cli.common.options import AsJson, path_argument, path_option
from ssod.cli.common.output import echo, print_indented_json
from ssod.cli.common.session import get_session
from ssod.cli.common.steps import ChangeStep
from ssod.cli.secret import escrow
from ssod.cli.secret.backup_file import describe_backup
from ssod.cli.secret.backup_keys import IdentityFile, PassphraseFile, ShareFiles, read_backup_keys, try_backup_keys
from ssod.schemas.secret import BackupCompared

app = typer.Typer(no_args_is_help=True, help="Check a backup, or split the key for backups into shares.")


@app.command()
def verify(
    context: typer.Context,
    *,
    file: Annotated[Path, path_argument("The backup.")],
    passphrase_file: PassphraseFile = None,
    identity_file: IdentityFile = None,
    share_files: ShareFiles = None,
    as_json: AsJson = False,
) -> None:
    """Open a backup, and report whether it fits the SSO database. Changes nothing, and stores nothing from the backup."""
    data = read_file_or_stdin(file, "the backup")
    if not as_json:
        for line in describe_backup(file):
            echo(line)
    body = {"backup": base64.b64encode(data).decode()}
    client, path = get_session(context).client, api_path("secret", "backup", "compare")
    keys = read_backup_keys(passphrase_file, identity_file, share_files)
    response = try_backup_keys(keys, lambda key: client.post_read_only(path, {**body, **key}, BackupCompared))
    comparison = response.document
    if as_json:
        print_indented_json(response.raw)
    else:
        echo(f"{file} opens: environment {comparison.environment_id}")
        echo(f"  key ids:  {', '.join(comparison.key_ids)} (current: {comparison.current_key_id})")
    if not comparison.fits:
        raise CommandRefused(
            f"{file} does not fit the database of this server",
            conditions=comparison.reasons,
            next_step="look for another backup: the .about.json beside a backup names its environment and its keys",
        )
    if not as_json:
        usage = "the environment relies on it" if comparison.recorded else "the environment relies on another one"
        echo(f"it fits the database of this server; {usage}")


@app.command()
def shares(
    context: typer.Context,
    *,
    threshold: Annotated[
        int, typer.Option("--threshold", metavar="K", help="How many shares are needed to open a backup; at least 2.")
    ],
    holders: Annotated[
        list[str],
        typer.Option(
            "--holder", metavar="NAME=age1...", help="The holder of a share, and their age recipient; repeat this for each holder."
        ),
    ],
    output: Annotated[
        Path, path_option("--output", "The new directory for escrow.json and the holders' files NAME.age.", metavar="DIRECTORY")
    ],
    as_json: AsJson = False,
) -> None:
    """Create an age key for backups that exists only as shares, one for each holder. K of them together can open a backup."""
    with get_session(context).steps.track(ChangeStep(f"{output} was made, with a share for each holder", f"ls {output}")):
        created = escrow.create_escrow(output.absolute(), threshold, [_parse_share_holder(text) for text in holders])
    if as_json:
        print_indented_json(created.raw)
        return
    echo(f"{output} holds {len(holders)} tested shares; any {threshold} of them decrypt backups for this recipient:")
    echo(f"  {created.recipient}")
    echo(
        "next: give each holder their file, then delete it here; back up with `ssoctl secret backup --recipient` and this recipient"
    )


def _parse_share_holder(text: str) -> tuple[str, str]:
    name, separator, recipient = text.partition("=")
    if not separator:
        raise UsageError(f"{text} is not a valid holder", next_step="write --holder NAME=age1...")
    return name, recipient
