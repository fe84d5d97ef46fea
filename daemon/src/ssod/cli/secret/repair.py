"""`ssoctl database repair`: writes back what the SSO database has lost in a restore or a failover."""

from typing import Annotated

import typer

from ssod.cli.common.client import BULK_CHANGE_TIMEOUT_SECONDS, api_path
from ssod.cli.common.errors import CliError
from ssod.cli.common.options import AsJson, DryRun
from ssod.cli.common.output import echo, print_indented_json
from ssod.cli.common.session import CliSession, get_session
from ssod.cli.common.steps import ChangeStep
from ssod.cli.secret.re_encryption import DEFAULT_RATE, incomplete_error, re_encrypt_all
from ssod.core.write_back import NewerRowsChoice
from ssod.schemas.local_copy import NewerRows
from ssod.schemas.repair import Repaired
from ssod.schemas.secret import Rotation


def repair(
    context: typer.Context,
    newer_rows: Annotated[
        NewerRowsChoice | None,
        typer.Option(
            "--newer-rows",
            help="Decide about the changes that the database has lost, and end the hold. With keep or discard, programs get the"
            " database's older values.",
        ),
    ] = None,
    dry_run: DryRun = False,
    as_json: AsJson = False,
) -> None:
    """After a restore or a failover of the database, write back what it has lost, and finish the re-encryption. Run this on the
    master. If the database has lost a change of master too, this server becomes the master.
    """
    session = get_session(context)
    client, path = session.client, api_path("master", "repair")
    body = {"dry_run": dry_run, **({"newer_rows": newer_rows} if newer_rows else {})}
    step = ChangeStep("the SSO database was repaired", "ssoctl status")
    if dry_run:
        response = client.post_read_only(path, body, Repaired, BULK_CHANGE_TIMEOUT_SECONDS)
    else:
        response = client.send_change("POST", path, body, Repaired, step, timeout=BULK_CHANGE_TIMEOUT_SECONDS)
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
    if not dry_run and (result.repaired or newer_rows):
        _finish_re_encryption(session, is_quiet=as_json)
    if newer_rows == "restore" and not dry_run and result.newer is not None and result.newer.skipped:
        raise CliError(
            "some lost changes were not written back",
            conditions=result.newer.skipped,
            next_step="remove the cause and repeat this, or give them up with --newer-rows discard",
        )
    if not as_json:
        echo(_describe_next_step(result, newer_rows, dry_run=dry_run))


def _finish_re_encryption(session: CliSession, *, is_quiet: bool) -> None:
    """The restored values may be under a secret that was retired since. A damaged value has only a warning."""
    if session.client.get(api_path("secret", "rotation"), Rotation).document.left:
        result = re_encrypt_all(session, DEFAULT_RATE)
        if result.left > result.damaged:
            raise incomplete_error(result)
        if not is_quiet:
            echo(f"{result.renewed} values were re-encrypted with the current secret")


def _print_report(result: Repaired, choice: NewerRowsChoice | None, *, dry_run: bool) -> None:
    newer = result.newer or NewerRows()
    returning = [f"{'would write' if dry_run else 'wrote'} back {each}" for each in result.repaired]
    lost = _list_lost_rows(newer, choice, dry_run=dry_run)
    _print_list("What comes back:", returning + lost if choice == "restore" else returning)
    if choice != "restore":
        _print_list("What is given up:" if choice == "discard" else "What the database has lost:", lost)
    _print_list("What is destroyed again:", newer.destroyed)
    _print_list("What was written since the restore, and stays:", newer.written_since)
    _print_list("What is disabled until somebody enables it:", newer.disabled)
    _print_list("What you must repeat by hand:", _list_manual_steps(newer, choice))
    if choice in {"keep", "discard"}:
        echo(f"programs {'would get' if dry_run else 'get'} the database's values, even if they have had newer ones")


def _describe_next_step(result: Repaired, choice: NewerRowsChoice | None, *, dry_run: bool) -> str:
    newer = result.newer or NewerRows()
    if choice is None and newer.needs_decision:
        return "next: run this with --newer-rows restore, or with --newer-rows discard if you went back on purpose"
    if not result.changed:
        return "the database has every change that the servers remember: unchanged"
    return "next: run this without --dry-run" if dry_run else "next: run backup_secret.yml"


def _print_list(heading: str, lines: list[str]) -> None:
    for each in (heading, *(f"  {line}" for line in lines), "") if lines else ():
        echo(each)


def _list_lost_rows(newer: NewerRows, choice: NewerRowsChoice | None, *, dry_run: bool) -> list[str]:
    verbs = {"restore": ("wrote back ", "would write back "), "discard": ("discarded ", "would discard ")}
    verb = verbs[choice][dry_run] if choice is not None and choice in verbs else ""
    return [
        *(f"{verb}the newer {each}" for each in newer.rows),
        *(f"{verb}a version for the history of {each}" for each in newer.older),
        *(f"{verb}{each.partition(': ')[0]}" for each in newer.skipped if choice == "discard"),
    ]


def _advise_on_deleted(row: str) -> str:
    """The deletion of an application has withdrawn its rights. So it stays disabled until somebody writes it again."""
    return "delete it again, or write it again to keep it" if row.startswith("application ") else "delete it again if it must go"


def _list_manual_steps(newer: NewerRows, choice: NewerRowsChoice | None) -> list[str]:
    return [
        *(f"{each}: no server has its last change, so the older state counts. Write it again" for each in newer.outdated),
        *(f"the database has the {each}, which was deleted later: {_advise_on_deleted(each)}" for each in newer.deleted),
        *(f"NOT written back: {each}" for each in newer.skipped if choice != "discard"),
        *(
            f"the local copy of {each} could not be read: it may have newer values. Repeat this when it is back"
            for each in newer.silent_servers
        ),
    ]
