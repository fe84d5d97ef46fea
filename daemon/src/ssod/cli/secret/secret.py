"""`ssoctl secret`: manages the master secret by its key ids. It never shows the secret itself."""

from __future__ import annotations

import base64
from pathlib import Path
from typing import Annotated

import typer

from ssod.cli.common.client import Answer, path_of
from ssod.cli.common.files import read_input, refuse_bad_target
from ssod.cli.common.output import say, show, show_document
from ssod.cli.common.prompts import confirm
from ssod.cli.common.session import AsJson, DryRun, Yes, session_of
from ssod.cli.common.steps import Act
from ssod.cli.common.tables import keys_table, secret_facts
from ssod.cli.secret import backup_file, recovery, rotation
from ssod.cli.secret.backup_keys import (
    IdentityFile,
    Key,
    Output,
    PassphraseFile,
    Recipients,
    Reminder,
    ShareFiles,
    keys_to_open,
    open_with,
    protection_of,
)
from ssod.schemas.secret import Restored, Secret

app = typer.Typer(no_args_is_help=True, help="The master secret: generate it, back it up, restore it, rotate it, show its key ids.")
app.command("rotate")(rotation.rotate)
app.command("rotation")(rotation.show_rotation)
app.command("prune")(rotation.prune)
app.command("prove")(recovery.prove)

LOOK = "ssoctl secret show"


@app.command("show")
def show_secret(context: typer.Context, as_json: AsJson = False) -> None:
    """Show the key ids, and the last verified backup."""
    answer = session_of(context).client.read(path_of("secret"), Secret)
    if as_json:
        show_document(answer.raw)
        return
    show(secret_facts(answer.document))
    say("")
    show(keys_table(answer.document.keys, answer.document.held_key_ids))


@app.command()
def generate(context: typer.Context, as_json: AsJson = False) -> None:
    """Generate the first master secret of the environment, on the active master."""
    act = Act("the master secret was generated", LOOK)
    answer = session_of(context).client.act("POST", path_of("secret", "generate"), {}, Secret, act)
    if as_json:
        show_document(answer.raw)
        return
    say(f"the master secret is generated: key id {answer.document.current_key_id}")
    if answer.document.backup is None:
        say("next: back it up with `ssoctl secret backup`; until that is verified, nothing can be encrypted")


@app.command()
def backup(
    context: typer.Context,
    *,
    output: Output,
    passphrase_file: PassphraseFile = None,
    recipients: Recipients = None,
    reminder: Reminder = None,
    as_json: AsJson = False,
) -> None:
    """Back up the master secret, read the file back from the disk, let ssod verify it, and record that."""
    refuse_bad_target(output)
    protection = protection_of(passphrase_file, recipients or [], reminder)
    verified = backup_file.make(session_of(context), output.absolute(), protection)
    if as_json:
        show_document(verified.raw)
        return
    say(f"{output} is a verified backup, and recorded as such")
    say(f"  key ids:  {', '.join(verified.document.key_ids)} (current: {verified.document.current_key_id})")
    say(f"  sha256:   {verified.document.sha256}")
    say("next: take a copy to another place, and the passphrase or identity to a third")


@app.command()
def restore(
    context: typer.Context,
    *,
    file: Annotated[Path, typer.Argument(metavar="FILE", readable=False, help="The backup.")],
    passphrase_file: PassphraseFile = None,
    identity_file: IdentityFile = None,
    share_files: ShareFiles = None,
    dry_run: DryRun = False,
    yes: Yes = False,
    as_json: AsJson = False,
) -> None:
    """Restore the master secret from a backup on this server, which must be one that may become the master."""
    data = read_input(file, "the backup")
    if not as_json:
        for line in backup_file.description_of(file):
            say(line)
    if not dry_run:
        confirm(f"restore the keyring of this server from {file}", yes=yes)
    keys = keys_to_open(passphrase_file, identity_file, share_files)
    body: dict[str, object] = {"backup": base64.b64encode(data).decode(), "dry_run": dry_run}
    client = session_of(context).client
    path = path_of("secret", "restore")
    act = Act(f"the keyring was restored from {file}", LOOK)

    def attempt(key: Key) -> Answer[Restored]:
        if dry_run:
            return client.compute(path, {**body, **key}, Restored)
        return client.act("POST", path, {**body, **key}, Restored, act)

    answer = open_with(keys, attempt)
    if as_json:
        show_document(answer.raw)
        return
    restored = answer.document
    if restored.changed:
        say(f"the keyring {'would be' if dry_run else 'is'} restored: current key id {restored.current_key_id}")
    else:
        say(f"this server holds all of it already: current key id {restored.current_key_id}")
    say(f"  key ids:  {', '.join(restored.key_ids)}")
