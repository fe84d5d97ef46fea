"""`ssoctl status` and `ssoctl selftest`: the state of this server, as reported by its ssod."""

from __future__ import annotations

from datetime import UTC, datetime

import typer

from ssod.cli.common.client import path_of
from ssod.cli.common.errors import CliError
from ssod.cli.common.exit_codes import ExitCode
from ssod.cli.common.output import say, show, show_document
from ssod.cli.common.session import AsJson, session_of
from ssod.cli.common.tables import outdated_reports, servers_table, status_facts
from ssod.schemas.status import SelfTest, Status


def status(context: typer.Context, as_json: AsJson = False) -> None:
    """Show the state of this server and its environment. Exit code 0: attached; 5: not attached; 6: ssod cannot be reached."""
    answer = session_of(context).client.read(path_of("status"), Status)
    if as_json:
        show_document(answer.raw)
    else:
        _show(answer.document)
    if answer.document.server.state != "attached":
        raise typer.Exit(ExitCode.TEMPORARY)


def _show(status: Status) -> None:
    say(status.server.sentence)
    if status.server.next is not None:
        say(f"next: {status.server.next}")
    say("")
    show(status_facts(status))
    if status.servers is not None:
        environment = status.environment
        say("")
        if outdated := outdated_reports(status, datetime.now(UTC)):
            say(outdated)
        show(
            servers_table(
                status.servers,
                master=environment.master if environment else None,
                current_key_id=environment.current_key_id if environment else None,
            )
        )


def selftest(context: typer.Context, as_json: AsJson = False) -> None:
    """Let ssod encrypt and decrypt a test value with its present keyring."""
    answer = session_of(context).client.compute(path_of("selftest"), {}, SelfTest)
    if as_json:
        show_document(answer.raw)
    if not answer.document.ok:
        raise CliError("ssod's self-test failed: what it encrypted did not decrypt to the same", next_step="see `ssoctl status`")
    if not as_json:
        say(f"ok: key id {answer.document.key_id}, {answer.document.micros:.0f} microseconds")
