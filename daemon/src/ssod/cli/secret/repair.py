"""`ssoctl database repair`: writes back what the SSO database has lost in a restore or a failover."""

from typing import Annotated

import typer

from ssod.cli.common.client import api_path
from ssod.cli.common.errors import CliError
from ssod.cli.common.options import AsJson, DryRun
from ssod.cli.common.output import echo, print_indented_json
from ssod.cli.common.session import get_session
from ssod.cli.common.steps import ChangeStep
from ssod.core.newest import NewerRowsChoice
from ssod.schemas.local_copy import NewerRows
from ssod.schemas.repair import Repaired


def repair(
    context: typer.Context,
    newer_rows: Annotated[
        NewerRowsChoice | None,
        typer.Option(
            "--newer-rows",
            help="Decide about the configurations and rights that the servers' local copies have and the database lacks. With keep"
            " or discard, programs get the database's older values.",
        ),
    ] = None,
    dry_run: DryRun = False,
    as_json: AsJson = False,
) -> None:
    """After a restore or a failover of the database, write back the rotations, prunes and revocations that it has lost. Run this on
    the master. If the database has lost a change of master too, this server becomes the master.
    """
    client, path = get_session(context).client, api_path("master", "repair")
    body = {"dry_run": dry_run, **({"newer_rows": newer_rows} if newer_rows else {})}  # an older ssod knows no choice
    step = ChangeStep("the SSO database was repaired", "ssoctl status")
    response = client.post_read_only(path, body, Repaired) if dry_run else client.send_change("POST", path, body, Repaired, step)
    result = response.document
    if as_json:
        print_indented_json(response.raw)
    else:
        _print_newer_rows(result.newer or NewerRows(), newer_rows, dry_run=dry_run)
        _print_repair_result(result, dry_run=dry_run)
    if result.lost or result.missing_key_ids:
        raise CliError(
            "the repair is not complete",
            conditions=[
                *(f"the database still lacks {each}" for each in result.lost),
                *(f"no server that answers has the master secret {each}" for each in result.missing_key_ids),
            ],
            next_step="start a server that has the secret, or restore a backup that has it (docs/runbooks/rolled-back.md)",
        )
    if newer_rows == "restore" and not dry_run and result.newer is not None and result.newer.skipped:
        raise CliError(
            "the local copies have rows that were not written back",
            conditions=result.newer.skipped,
            next_step="remove the cause and repeat this, or give them up with --newer-rows discard",
        )


def _print_newer_rows(newer: NewerRows, choice: NewerRowsChoice | None, *, dry_run: bool) -> None:
    done = {"restore": "wrote back", "discard": "discarded"}
    verb = ({"restore": "would write back", "discard": "would discard"} if dry_run else done).get(choice or "keep")
    for each in newer.rows:
        echo(f"{verb} the newer {each}" if verb else f"a local copy has a newer {each}")
    for each in newer.older:
        echo(f"{verb or 'a local copy has'} a version for the history of {each}")
    for each in newer.skipped:
        echo(f"{verb} {each.partition(': ')[0]}" if choice == "discard" else f"NOT written back: {each}")
    for each in newer.deleted:
        echo(f"the database has the {each}, which was deleted later: delete it again if it must go")
    for each in newer.destroyed:
        again = "would destroy" if dry_run else "destroyed"
        echo(f"{again} {each} again" if choice == "restore" else f"the database has {each}, which was destroyed later")
    if newer.silent_servers:
        also = f", which {'would be' if dry_run else 'are'} discarded too" if choice == "discard" else ""
        echo(f"the local copies of {', '.join(newer.silent_servers)} could not be read, and may have newer rows{also}")
    if choice == "restore" and newer.silent_servers:
        echo("next: repeat this when they are back. They keep their newer rows, and their status warns of them")
        echo("if they are gone for good, remove them and repeat this. Programs then lose the values that only they had")
    if choice is None and (newer.needs_decision or newer.silent_servers):
        echo("programs go on getting the newer rows until you decide")
    if (choice is None and (newer.needs_decision or newer.silent_servers)) or (choice == "keep" and (newer.rows or newer.older)):
        echo("next: run this with --newer-rows restore, or with --newer-rows discard if you went back on purpose")


def _print_repair_result(result: Repaired, *, dry_run: bool) -> None:
    for each in result.repaired:
        echo(f"{'would write' if dry_run else 'wrote'} back {each}")
    if not result.changed and not result.lost and not (result.newer and result.newer.needs_decision):
        echo("the servers cannot tell whether the SSO database has lost values, mappings or new rights")
        if not (result.newer and result.newer.silent_servers):
            echo(f"a client that has a newer value {'would go' if dry_run else 'goes'} back to that of the database")
        echo("it has every rotation, revocation and withdrawal that the servers remember: unchanged")
    elif result.changed and not dry_run:
        echo("next: run backup_secret.yml, and repeat all other changes since the moment to which the database went back")
