"""`ssoctl snapshot`: makes snapshots, and shows what each place has saved."""

import typer

from ssod.cli.common.client import api_path
from ssod.cli.common.errors import TemporaryError
from ssod.cli.common.options import AsJson
from ssod.cli.common.output import echo, print_indented_json, print_json_or_table, print_table, warn
from ssod.cli.common.session import get_session
from ssod.cli.common.steps import ChangeStep
from ssod.cli.common.tables import build_table
from ssod.cli.secret.snapshot_files import create_key, fetch, find, unpack
from ssod.core.snapshots import format_age
from ssod.schemas.snapshots import (
    PlaceListing,
    SnapshotCreated,
    SnapshotListing,
    SnapshotPlace,
    SnapshotReleased,
    SnapshotStatus,
    describe_errors,
    describe_loss,
)

app = typer.Typer(no_args_is_help=True, help="Make, show and open snapshots: the data and the keyring in one encrypted file.")


@app.command()
def status(context: typer.Context, as_json: AsJson = False) -> None:
    """Show what each place has saved, and the age of the oldest change that it lacks. Exit code 5 if a place is overdue,
    or if values have vanished.
    """
    response = get_session(context).client.get(api_path("snapshots", "status"), SnapshotStatus)
    places = response.document.places
    if as_json:
        print_indented_json(response.raw)
    else:
        _print_places(places)
    if response.document.loss is not None:
        raise TemporaryError(response.document.sentence, next_step="see docs/runbooks/values-vanished.md")
    if any(place.overdue for place in places):
        raise TemporaryError(response.document.sentence, next_step="see docs/runbooks/snapshots-overdue.md")
    if not as_json:
        echo(response.document.sentence)


@app.command()
def create(context: typer.Context, as_json: AsJson = False) -> None:
    """Make a snapshot now, and wait until each place has it. Run this on the master."""
    step = ChangeStep("a snapshot was made", "ssoctl snapshot status")
    response = get_session(context).client.send_change("POST", api_path("snapshots"), {}, SnapshotCreated, step)
    name, places = response.document.snapshot, response.document.places
    if as_json:
        print_indented_json(response.raw)
    else:
        echo(f"made {name}")
        _print_places(places)
    if response.document.loss is not None:
        warn(describe_loss(response.document.loss))
    missing_in = response.document.missing_in or ()
    if missing := [place for place in places if place.error or place.name in missing_in]:
        raise TemporaryError(
            f"the snapshot is in {len(places) - len(missing)} of {len(places)} places",
            conditions=[f"{place.name}: {place.error or 'the copy is not finished yet'}" for place in missing],
            next_step="the master continues to try; follow it with `ssoctl snapshot status`",
        )


@app.command()
def release(context: typer.Context, as_json: AsJson = False) -> None:
    """Accept that values have vanished, so that the last snapshot from before expires like all others. Run this on the master."""
    step = ChangeStep("the kept snapshot was released", "ssoctl snapshot status")
    response = get_session(context).client.send_change("POST", api_path("snapshots", "release"), {}, SnapshotReleased, step)
    if as_json:
        print_indented_json(response.raw)
    else:
        echo(f"released {response.document.released}" if response.document.changed else "no snapshot is kept: unchanged")


@app.command("list")
def list_snapshots(context: typer.Context, as_json: AsJson = False) -> None:
    """List the snapshots in each place, by the time in their names. Run this on the master."""
    response = get_session(context).client.get(api_path("snapshots"), SnapshotListing)
    print_json_or_table(
        response,
        lambda listing: build_table(["place", "snapshot", "note"], [row for place in listing.places for row in _rows(place)]),
        as_json=as_json,
    )


app.command("find")(find)
app.command("fetch")(fetch)
app.command("unpack")(unpack)
app.command("key")(create_key)


def _rows(place: PlaceListing) -> list[tuple[str, str | None, str]]:
    rows = [(place.name, each.name, "" if each.complete else "CUT OFF, or being copied") for each in place.snapshots]
    return [*rows] or [(place.name, None, place.error or "none")]


def _print_places(places: list[SnapshotPlace]) -> None:
    rows = [(place.name, place.taken_at, _unsaved_for(place), describe_errors(place)) for place in places]
    print_table(build_table(["place", "saved up to", "oldest unsaved change", "error"], rows))


def _unsaved_for(place: SnapshotPlace) -> str:
    age = "none" if place.unsaved_seconds is None else format_age(place.unsaved_seconds)
    return age + (", OVERDUE" if place.overdue else "")
