"""`ssoctl secret`: manages the master secret by its key ids. It never shows the secret itself."""

from __future__ import annotations

import base64
from pathlib import Path
from typing import Annotated

import typer

from ssod.cli.common.client import Response, api_path
from ssod.cli.common.files import check_output_path, read_file_or_stdin
from ssod.cli.common.options import AsJson, DryRun, Yes, path_argument
from ssod.cli.common.output import echo, print_indented_json, print_table
from ssod.cli.common.prompts import confirm
from ssod.cli.common.session import get_session
from ssod.cli.common.steps import ChangeStep
from ssod.cli.common.tables import key_ids_table, secret_table
from ssod.cli.secret import backup_file, recovery, rotation
from ssod.cli.secret.backup_keys import (
    BackupKey,
    IdentityFile,
    OutputFile,
    PassphraseFile,
    Recipients,
    Reminder,
    ShareFiles,
    read_backup_keys,
    read_backup_protection,
    try_backup_keys,
)
from ssod.schemas.secret import Restored, Secret

app = typer.Typer(no_args_is_help=True, help="Generate, back up, restore and rotate the master secret.")
app.command("rotate")(rotation.rotate)
app.command("rotation")(rotation.show_rotation)
app.command("prune")(rotation.prune)
app.command("prove")(recovery.prove)

SHOW_KEYRING_COMMAND = "ssoctl secret show"


@app.command("show")
def show_secret(context: typer.Context, as_json: AsJson = False) -> None:
    """Show the key ids, and the last verified backup."""
    response = get_session(context).client.get(api_path("secret"), Secret)
    if as_json:
        print_indented_json(response.raw)
        return
    print_table(secret_table(response.document))
    echo("")
    print_table(key_ids_table(response.document.keys, response.document.held_key_ids))


@app.command()
def generate(context: typer.Context, as_json: AsJson = False) -> None:
    """Generate the first master secret of the environment, on the active master."""
    step = ChangeStep("the master secret was generated", SHOW_KEYRING_COMMAND)
    response = get_session(context).client.send_change("POST", api_path("secret", "generate"), {}, Secret, step)
    if as_json:
        print_indented_json(response.raw)
        return
    echo(f"the master secret is generated: key id {response.document.current_key_id}")
    if response.document.backup is None:
        echo("next: back it up with `ssoctl secret backup`; until that is verified, nothing can be encrypted")


@app.command()
def backup(
    context: typer.Context,
    *,
    output: OutputFile,
    passphrase_file: PassphraseFile = None,
    recipients: Recipients = None,
    reminder: Reminder = None,
    as_json: AsJson = False,
) -> None:
    """Back up the master secret, read the file back from the disk, let ssod verify it, and record that."""
    check_output_path(output)
    protection = read_backup_protection(passphrase_file, recipients or [], reminder)
    verified = backup_file.create_backup(get_session(context), output.absolute(), protection)
    if as_json:
        print_indented_json(verified.raw)
        return
    echo(f"{output} is a verified backup, and recorded as such")
    echo(f"  key ids:  {', '.join(verified.document.key_ids)} (current: {verified.document.current_key_id})")
    echo(f"  sha256:   {verified.document.sha256}")
    echo("next: take a copy to another place, and the passphrase or identity to a third")


@app.command()
def restore(  # noqa: PLR0913  the parameters are the flags
    context: typer.Context,
    *,
    file: Annotated[Path, path_argument("The backup.")],
    passphrase_file: PassphraseFile = None,
    identity_file: IdentityFile = None,
    share_files: ShareFiles = None,
    undo_prunes: Annotated[
        bool, typer.Option("--undo-prunes", help="Also bring back the pruned secrets that the database does not need.")
    ] = False,
    dry_run: DryRun = False,
    yes: Yes = False,
    as_json: AsJson = False,
) -> None:
    """Restore the master secret from a backup on this server, which must be one that may become the master."""
    data = read_file_or_stdin(file, "the backup")
    if not as_json:
        for line in backup_file.describe_backup(file):
            echo(line)
    if not dry_run:
        confirm(f"restore the keyring of this server from {file}", yes=yes)
    keys = read_backup_keys(passphrase_file, identity_file, share_files)
    body: dict[str, object] = {"backup": base64.b64encode(data).decode(), "dry_run": dry_run, "keep_prunes": not undo_prunes}
    client = get_session(context).client
    path = api_path("secret", "restore")
    step = ChangeStep(f"the keyring was restored from {file}", SHOW_KEYRING_COMMAND)

    def attempt(key: BackupKey) -> Response[Restored]:
        if dry_run:
            return client.post_read_only(path, {**body, **key}, Restored)
        return client.send_change("POST", path, {**body, **key}, Restored, step)

    response = try_backup_keys(keys, attempt)
    if as_json:
        print_indented_json(response.raw)
        return
    restored = response.document
    if restored.changed:
        echo(f"the keyring {'would be' if dry_run else 'is'} restored: the backup has key id {restored.current_key_id}")
    else:
        echo(f"this server already has all of these secrets: the backup has key id {restored.current_key_id}")
    echo(f"  key ids:  {', '.join(restored.key_ids)}")
    if restored.left_out_key_ids:
        echo(f"  left out: {', '.join(restored.left_out_key_ids)} (pruned; --undo-prunes brings them back)")
