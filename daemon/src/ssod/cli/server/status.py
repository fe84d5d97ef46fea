"""`ssoctl status` and `ssoctl selftest`: the state of this server, as reported by its ssod."""

from datetime import UTC, datetime

import typer

from ssod.cli.common.client import api_path
from ssod.cli.common.errors import CliError
from ssod.cli.common.exit_codes import ExitCode
from ssod.cli.common.options import AsJson
from ssod.cli.common.output import echo, print_indented_json, print_table
from ssod.cli.common.session import get_session
from ssod.cli.server.cluster import Obstacle, read_cluster_obstacles
from ssod.cli.server.status_tables import servers_table, stale_reports_warning, status_table
from ssod.schemas.status import SelfTest, Status


def status(context: typer.Context, as_json: AsJson = False) -> None:
    """Show the state of this server and its environment.

    Exit code 0: attached; 5: not attached; 6: ssod cannot be reached.
    """
    response = get_session(context).client.get(api_path("status"), Status)
    if as_json:
        print_indented_json(response.raw)
    else:
        _print_status(response.document, read_cluster_obstacles(get_session(context), response.document.server))
    if response.document.server.state != "attached":
        raise typer.Exit(ExitCode.TEMPORARY)


def _print_status(status: Status, obstacles: list[Obstacle]) -> None:
    echo(status.server.sentence)
    if status.server.next is not None:
        echo(f"next: {status.server.next}")
    echo("")
    print_table(status_table(status, obstacles))
    if status.servers is not None:
        echo("")
        if outdated := stale_reports_warning(status, datetime.now(UTC)):
            echo(outdated)
        print_table(servers_table(status.servers, status.environment))


def selftest(context: typer.Context, as_json: AsJson = False) -> None:
    """Let ssod encrypt and decrypt a test value."""
    response = get_session(context).client.post_read_only(api_path("selftest"), {}, SelfTest)
    if as_json:
        print_indented_json(response.raw)
    if not response.document.ok:
        raise CliError("ssod's self-test failed: a test value did not decrypt to its original", next_step="see `ssoctl status`")
    if not as_json:
        echo(f"ok: key id {response.document.key_id}, {response.document.micros:.0f} microseconds")
