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
    """After a restore or a failover of the database, write back what it has lost, and list what you must repeat by hand. Run this
    on the master. If the database has lost a change of master too, this server becomes the master.
    """
    client, path = get_session(context).client, api_path("master", "repair")
    body = {"dry_run": dry_run, **({"newer_rows": newer_rows} if newer_rows else {})}
    step = ChangeStep("the SSO database was repaired", "ssoctl status")
    response = client.post_read_only(path, body, Repaired) if dry_run else client.send_change("POST", path, body, Repaired, step)
    result = response.document
    if as_json:
        print_indented_json(response.raw)
    else:
        _print_report(result, newer_rows, dry_run=dry_run)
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


def _print_report(result: Repaired, choice: NewerRowsChoice | None, *, dry_run: bool) -> None:
    newer = result.newer or NewerRows()
    returning = [f"{'would write' if dry_run else 'wrote'} back {each}" for each in result.repaired]
    copied = _list_copied_rows(newer, choice, dry_run=dry_run)
    _print_list("What comes back:", returning + copied if choice == "restore" else returning)
    if copied and choice != "restore":
        _print_list("What is given up:" if choice == "discard" else "What only the local copies have:", copied)
    if newer.rows or newer.older or newer.skipped or newer.deleted or newer.outdated:  # only these tell the time of the restore
        _print_list("What was written since the restore, and stays:", newer.written_since)
    _print_list("What you must repeat by hand:", _list_manual_steps(newer, choice))
    if choice in {"keep", "discard"}:
        echo(f"programs {'would get' if dry_run else 'get'} the database's values, even if they have had newer ones")
    elif choice is None and newer.needs_decision:
        echo("programs go on getting the newer values until you decide")
    if newer.needs_decision and (choice is None or (choice == "keep" and copied)):
        echo("next: run this with --newer-rows restore, or with --newer-rows discard if you went back on purpose")
    elif result.repaired and not dry_run:
        echo("next: run backup_secret.yml")
    elif not result.changed and not result.lost and not newer.needs_decision:
        echo("the database has every change that the servers remember: unchanged")


def _print_list(heading: str, lines: list[str]) -> None:
    for each in (heading, *(f"  {line}" for line in lines or ["nothing"]), ""):
        echo(each)


def _list_copied_rows(newer: NewerRows, choice: NewerRowsChoice | None, *, dry_run: bool) -> list[str]:
    verbs = {"restore": ("wrote back", "would write back"), "discard": ("discarded", "would discard")}
    verb = verbs[choice][dry_run] if choice is not None and choice in verbs else None
    return [
        *(f"{verb} the newer {each}" if verb else f"a local copy has a newer {each}" for each in newer.rows),
        *(f"{verb or 'a local copy has'} a version for the history of {each}; its current one stays" for each in newer.older),
        *(f"{verb} {each.partition(': ')[0]}" for each in newer.skipped if choice == "discard"),
        *(f"{'would destroy' if dry_run else 'destroyed'} {each} again" for each in newer.destroyed if choice == "restore"),
    ]


def _advise_on_deleted(row: str) -> str:
    """The deletion of an application has withdrawn its rights. So it stays disabled until somebody writes it again."""
    return "delete it again, or write it again to keep it" if row.startswith("application ") else "delete it again if it must go"


def _list_manual_steps(newer: NewerRows, choice: NewerRowsChoice | None) -> list[str]:
    later = "its newer values are discarded too" if choice == "discard" else "it may have newer values. Repeat this when it is back"
    return [
        *(
            f"{each}: its last change is lost. After the repair, the older state counts, even if you had disabled it"
            for each in newer.outdated
        ),
        *(f"the database has the {each}, which was deleted later: {_advise_on_deleted(each)}" for each in newer.deleted),
        *(f"the database has {each}, which was destroyed later" for each in newer.destroyed if choice != "restore"),
        *(f"NOT written back: {each}" for each in newer.skipped if choice != "discard"),
        *(f"the local copy of {each} could not be read: {later}" for each in newer.silent_servers),
        "other changes of mappings since the time of the dump: the servers remember only those that they have used",
    ]
