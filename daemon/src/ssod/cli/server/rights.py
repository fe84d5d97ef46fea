"""`ssoctl rights`: finds the rows of the SSO database that have no valid signature, and signs them on request."""

import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager, nullcontext, redirect_stdout
from functools import partial

import typer

from ssod.cli.common.client import SsodClient, api_path
from ssod.cli.common.errors import CliError
from ssod.cli.common.options import AsJson, Yes
from ssod.cli.common.progress import progress_bar
from ssod.cli.common.prompts import confirm
from ssod.cli.common.session import get_session
from ssod.cli.common.steps import ChangeStep, ChangeStepLog
from ssod.cli.server.row_report import JsonRowReport, RowReport, describe_row, format_row_count
from ssod.schemas.rights import AdoptedRows, RejectedRow

app = typer.Typer(no_args_is_help=True, help="Check the signatures of the rights in the SSO database, and adopt rows.")

ADOPT_STEP = ChangeStep("rows were signed", "ssoctl rights check")
HINT_FIND_THE_WRITER = "find out who wrote to the SSO database before you adopt anything (docs/runbooks/rows-rejected.md)"


@app.command()
def check(context: typer.Context, as_json: AsJson = False) -> None:
    """List the rows that fail the check of their signature, and what they would grant. Changes nothing.

    Exit code 0: all rows pass; 1: some rows fail.
    """
    with _printed_report("failing", as_json=as_json) as report:
        _read_all_pages(partial(_check_page, get_session(context).client), report)
    if report.total:
        raise CliError(f"the check has failed for {format_row_count(report.total)}", next_step=HINT_FIND_THE_WRITER)


@app.command()
def adopt(context: typer.Context, yes: Yes = False, as_json: AsJson = False) -> None:
    """Sign all rows that fail the check, as they are. What they grant is then valid, whoever wrote them."""
    session = get_session(context)
    # After an interruption, report one step, not one for each of thousands of pages.
    client = SsodClient(session.transport, ChangeStepLog())
    shown = None if yes else _show_and_confirm(client, as_json=as_json)
    if shown is not None and not shown.total and not as_json:
        return
    signed_unseen: list[RejectedRow] = []

    def sign_page(after: str | None) -> AdoptedRows:
        if signed_unseen:
            raise _signed_unseen_error(signed_unseen)
        if shown is not None:
            # Somebody may have written a row while the question was open.
            page = _check_page(client, after)
            if unseen := shown.find_unseen(page.rows):
                raise CliError(
                    "stopped before signing rows that were not in the list",
                    conditions=[describe_row(each) for each in unseen],
                    next_step=HINT_FIND_THE_WRITER,
                )
            if not page.rows:
                return page
        page = client.send_change("POST", api_path("rights", "adopt"), {"after": after}, AdoptedRows, ADOPT_STEP).document
        signed_unseen.extend(shown.find_unseen(page.rows) if shown is not None else ())
        return page

    with session.steps.track(ADOPT_STEP), _printed_report("signed", as_json=as_json) as signed:
        _read_all_pages(sign_page, signed)
    if signed_unseen:
        raise _signed_unseen_error(signed_unseen)


def _show_and_confirm(client: SsodClient, *, as_json: bool) -> RowReport:
    with redirect_stdout(sys.stderr) if as_json else nullcontext(), _printed_report("failing", as_json=False) as report:
        _read_all_pages(partial(_check_page, client), report)
    if report.total:
        confirm(f"sign {format_row_count(report.total)}: what they grant is then valid, whoever wrote them", yes=False)
    return report


def _signed_unseen_error(rows: list[RejectedRow]) -> CliError:
    return CliError(
        "somebody wrote to the SSO database at the last moment, and ssod has SIGNED rows that were not in the list",
        conditions=[describe_row(each) for each in rows],
        next_step="run `ssoctl sso disable`, then remove or correct these rows (docs/runbooks/rows-rejected.md)",
    )


def _check_page(client: SsodClient, after: str | None) -> AdoptedRows:
    return client.post_read_only(api_path("rights", "adopt"), {"dry_run": True, "after": after}, AdoptedRows).document


def _read_all_pages(request_page: Callable[[str | None], AdoptedRows], report: RowReport) -> None:
    # JSON is printed while the pages arrive, and a bar on the terminal would capture it.
    with progress_bar(None, "rows", quiet=isinstance(report, JsonRowReport)) as show_progress:
        after = None
        while not report.is_complete:
            page = request_page(after)
            report.add(page)
            show_progress(report.checked, report.checked)
            after = page.next


@contextmanager
def _printed_report(adjective: str, *, as_json: bool) -> Iterator[RowReport]:
    """Print the report also after an error or an interruption, because rows may have been signed before it."""
    report = JsonRowReport() if as_json else RowReport()
    try:
        yield report
    finally:
        if report.checked or report.is_complete:
            report.print(adjective)
