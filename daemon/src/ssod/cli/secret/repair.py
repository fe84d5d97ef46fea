"""`ssoctl database repair`: writes back what the SSO database has lost in a restore or a failover."""

import typer

from ssod.cli.common.client import api_path
from ssod.cli.common.errors import CliError
from ssod.cli.common.options import AsJson, DryRun
from ssod.cli.common.output import echo, print_indented_json
from ssod.cli.common.session import get_session
from ssod.cli.common.steps import ChangeStep
from ssod.schemas.rollback import Repaired


def repair(context: typer.Context, dry_run: DryRun = False, as_json: AsJson = False) -> None:
    """After a restore or a failover of the database, write back the rotations, prunes and revocations that it has lost. Run this on
    the master. If the database has lost a change of master too, this server becomes the master.
    """
    client, path, body = get_session(context).client, api_path("master", "repair"), {"dry_run": dry_run}
    step = ChangeStep("the SSO database was repaired", "ssoctl status")
    response = client.post_read_only(path, body, Repaired) if dry_run else client.send_change("POST", path, body, Repaired, step)
    result = response.document
    if as_json:
        print_indented_json(response.raw)
    else:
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


def _print_repair_result(result: Repaired, *, dry_run: bool) -> None:
    for each in result.repaired:
        echo(f"{'would write' if dry_run else 'wrote'} back {each}")
    if not result.changed and not result.lost:
        echo("the servers cannot tell whether the SSO database has lost values, mappings or new rights")
        echo("it has every rotation, revocation and withdrawal that the servers remember: unchanged")
    elif result.changed and not dry_run:
        echo("next: run backup_secret.yml, and repeat all other changes since the moment to which the database went back")
