"""`ssoctl backup`: checks backups, and divides the key that opens them into shares. `ssoctl secret` makes and restores backups."""

from __future__ import annotations

import base64
from pathlib import Path
from typing import Annotated

import typer

from ssod.cli.common.client import path_of
from ssod.cli.common.errors import Refused, UsageRefused
from ssod.cli.common.files import read_input
from ssod.cli.common.output import say, show_document
from ssod.cli.common.session import AsJson, session_of
from ssod.cli.common.steps import Act
from ssod.cli.secret import escrow
from ssod.cli.secret.backup_file import description_of
from ssod.cli.secret.backup_keys import IdentityFile, PassphraseFile, ShareFiles, keys_to_open, open_with
from ssod.schemas.secret import BackupCompared

app = typer.Typer(no_args_is_help=True, help="Check backups, and create shares of an identity that opens them.")


@app.command()
def verify(
    context: typer.Context,
    *,
    file: Annotated[Path, typer.Argument(metavar="FILE", readable=False, help="The backup.")],
    passphrase_file: PassphraseFile = None,
    identity_file: IdentityFile = None,
    share_files: ShareFiles = None,
    as_json: AsJson = False,
) -> None:
    """Open a backup, and report whether it fits the SSO database. Changes nothing, and stores nothing from the backup."""
    data = read_input(file, "the backup")
    if not as_json:
        for line in description_of(file):
            say(line)
    body = {"backup": base64.b64encode(data).decode()}
    client, path = session_of(context).client, path_of("secret", "backup", "compare")
    keys = keys_to_open(passphrase_file, identity_file, share_files)
    answer = open_with(keys, lambda key: client.compute(path, {**body, **key}, BackupCompared))
    found = answer.document
    if as_json:
        show_document(answer.raw)
    else:
        say(f"{file} opens: environment {found.environment_id}")
        say(f"  key ids:  {', '.join(found.key_ids)} (current: {found.current_key_id})")
    if not found.fits:
        raise Refused(
            f"{file} does not fit the database of this server",
            conditions=found.reasons,
            next_step="look for another backup: FILE.about.json names its environment and its keys",
        )
    if not as_json:
        counted = "the environment relies on it" if found.recorded else "the environment relies on another one"
        say(f"it fits the database of this server; {counted}")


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
        Path,
        typer.Option(
            "--output",
            metavar="DIRECTORY",
            readable=False,
            help="The new directory for escrow.json and the holders' files NAME.age.",
        ),
    ],
    as_json: AsJson = False,
) -> None:
    """Create an age key for backups that exists only as shares, one for each holder. K of them together can open a backup."""
    with session_of(context).journal.step(Act(f"{output} was made, with a share for each holder", f"ls {output}")):
        made = escrow.make(output.absolute(), threshold, [_holder(text) for text in holders])
    if as_json:
        show_document(made.raw)
        return
    say(f"{output} holds {len(holders)} shares, tried: each {threshold} of them open what is encrypted for")
    say(f"  {made.recipient}")
    say(
        "next: give each holder their file, then delete it here; back up with `ssoctl secret backup --recipient` and this recipient"
    )


def _holder(text: str) -> tuple[str, str]:
    name, separator, recipient = text.partition("=")
    if not separator:
        raise UsageRefused(f"{text} is no holder", next_step="write --holder NAME=age1...")
    return name, recipient
