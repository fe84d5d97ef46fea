"""`ssoctl original`: imports applications, configurations and mappings from Microsoft's Enterprise Single Sign-On."""

from __future__ import annotations

from pathlib import Path
from typing import Annotated

import msgspec
import typer

from ssod.cli.common.client import path_of
from ssod.cli.common.errors import UsageRefused
from ssod.cli.common.files import prepared, publish, refuse_bad_target
from ssod.cli.common.output import say, show_document, warn
from ssod.cli.common.progress import progress
from ssod.cli.common.responses import Applications
from ssod.cli.common.session import DryRun, session_of
from ssod.cli.common.steps import Act
from ssod.cli.entsso.accounts import WhoIsWho, complete, read_accounts
from ssod.cli.entsso.plan import Plan
from ssod.cli.entsso.reader import Reader, choices, planned
from ssod.cli.entsso.runner import Run, write_tables
from ssod.entsso.accounts import is_placeholder
from ssod.entsso.merge import Choices, prepare
from ssod.entsso.names import names_of
from ssod.entsso.principals import uses_in

app = typer.Typer(no_args_is_help=True, help="Import from Microsoft's Enterprise Single Sign-On.")

# More problems than this are only counted.
MOST_TOLD = 50

Files = Annotated[
    list[Path],
    typer.Argument(metavar="FILE...", readable=False, help="XML of ssomanage, exports of the snap-in, or settings of BTDF."),
]
Names = Annotated[
    list[str] | None,
    typer.Option(
        "--name", metavar="APP", help="The new name of the application. If there are several, write OLD=NEW; can be repeated."
    ),
]
Without = Annotated[list[str] | None, typer.Option("--without", metavar="APP", help="Leave out this application; can be repeated.")]
Password = Annotated[
    Path | None,
    typer.Option(
        "--passphrase-file",
        metavar="FILE",
        readable=False,
        help="A file with the password of encrypted exports, on one line. Without it, you are asked at the terminal.",
    ),
]
Identity = Annotated[
    Path | None,
    typer.Option(
        "--identity-file",
        metavar="KEY",
        readable=False,
        help="The file from `original key`, which decrypts the export of a running server.",
    ),
]
Environment = Annotated[
    str | None, typer.Option("--environment", metavar="NAME", help="The environment to import from a spreadsheet of BTDF.")
]
Encoding = Annotated[
    str | None,
    typer.Option(
        "--encoding", metavar="NAME", help="The encoding of files that are not in Unicode and do not declare it, such as cp1252."
    ),
]


@app.callback()
def original() -> None:
    """Import from Microsoft's Enterprise Single Sign-On."""


@app.command()
def key(
    context: typer.Context,
    output: Annotated[Path, typer.Option("--output", metavar="KEY", readable=False, help="The file for the key (mode 0600).")],
) -> None:
    """Create a key that protects an export from a running Enterprise Single Sign-On server.

    Prints the public key, which samples/export_entsso.ps1 takes as -Recipient.
    """
    import pyrage

    refuse_bad_target(output)
    if output.exists() or output.is_symlink():
        raise UsageRefused(
            f"{output} exists, and nothing was changed", next_step="name a file that does not: a key is never replaced"
        )
    identity = pyrage.x25519.Identity.generate()
    act = Act(f"key {output} was made", f"ls -l {output}")
    with session_of(context).journal.step(act), prepared(output, f"# {identity.to_public()}\n{identity}\n".encode()) as new:
        publish(new, output)
    say(str(identity.to_public()))


@app.command()
def decrypt(
    context: typer.Context,
    *,
    file: Annotated[Path, typer.Argument(metavar="FILE", readable=False, help="An export of the snap-in or of a running server.")],
    output: Annotated[Path, typer.Option("--output", metavar="FILE", readable=False, help="The file for the text (mode 0600).")],
    password: Password = None,
    identity: Identity = None,
) -> None:
    """Decrypt an export, so that you can correct what the import refuses. The new file has all values in clear text."""
    refuse_bad_target(output)
    if output.exists() or output.is_symlink():
        raise UsageRefused(f"{output} exists, and nothing was changed", next_step="name a new file")
    content = Reader(password, None, None, identity).decrypt(file)
    with session_of(context).journal.step(Act(f"{output} was written", f"ls -l {output}")), prepared(output, content) as new:
        publish(new, output)
    say(f"{output} has all values in clear text: delete it after the import")


@app.command()
def accounts(
    *,
    files: Files,
    output: Annotated[
        Path,
        typer.Option(
            "--output", metavar="FILE", readable=False, help="The file for the list of accounts. Its existing lines are kept."
        ),
    ],
    without: Without = None,
    environment: Environment = None,
    encoding: Encoding = None,
) -> None:
    """List the Windows accounts in the files, so that you can fill in which user or group each of them is here."""
    found = Reader(None, environment, encoding).all(files, encrypted=False)
    # The import needs the accounts of all applications, also of those that it renames with --name.
    names = names_of(each.name or name for name, content in found for each in content.applications)
    uses = list(uses_in(prepare(found, Choices(renamed=names, without=frozenset(without or [])))))
    for account in dict.fromkeys(account for account, _ in uses if is_placeholder(account)):
        warn(f"{account} is a placeholder of a sample, and is left out: write the real account into the file")
    new, total = complete(output, ((account, use) for account, use in uses if not is_placeholder(account)))
    say(f"{output}: {new} new account{'' if new == 1 else 's'}, {total} in all")
    if new:
        say("next: write into it who each of them is here")


@app.command("import")
def take(
    context: typer.Context,
    *,
    files: Files,
    accounts: Annotated[
        Path | None,
        typer.Option(
            "--accounts",
            metavar="FILE",
            readable=False,
            help="The file that names the principal for each Windows account (see `original accounts`).",
        ),
    ] = None,
    name: Names = None,
    without: Without = None,
    opened: Annotated[
        list[str] | None,
        typer.Option("--open", metavar="FIELD", help="A field that is not secret; can be repeated. All others are masked."),
    ] = None,
    replace: Annotated[
        bool,
        typer.Option("--replace", help="Also change existing entries that are different. Without this, they stay as they are."),
    ] = False,
    accept_placeholders: Annotated[
        bool, typer.Option("--accept-placeholders", help="Store values such as $(Password) as they are, instead of refusing them.")
    ] = False,
    tables: Annotated[
        Path | None,
        typer.Option(
            "--tables",
            metavar="DIRECTORY",
            readable=False,
            help="Write tables for mappings without credentials to this directory. Default: `mappings` beside the accounts.",
        ),
    ] = None,
    password: Password = None,
    identity: Identity = None,
    environment: Environment = None,
    encoding: Encoding = None,
    dry_run: DryRun = False,
    as_json: Annotated[bool, typer.Option("--json", help="Print the plan and the counts as JSON.")] = False,
) -> None:
    """Show which entries of the files are new, equal or different, and then import the files. After an interruption, run the
    command again: it continues where it stopped.
    """
    session = session_of(context)
    reader = Reader(password, environment, encoding, identity)
    found = reader.all(files)
    here = {each.name: each for each in session.client.read(path_of("applications"), Applications).document.applications}
    chosen = choices(name or [], without or [], opened or [], accept_placeholders=accept_placeholders)
    who = WhoIsWho(read_accounts(accounts) if accounts else {}, accounts)
    everything = prepare(found, chosen, here)
    with progress(None, "comparisons", quiet=as_json) as advance:
        plan, problems = planned(session.client, here, everything, chosen, who, advance, replace=replace)
    if not as_json:
        for line in plan.lines:
            say(line)
    if problems:
        more = [f"and {len(problems) - MOST_TOLD} more"] if len(problems) > MOST_TOLD else []
        raise UsageRefused(
            "nothing was imported, because something is missing or has no counterpart here",
            conditions=[*problems[:MOST_TOLD], *more],
            next_step=reader.advice("settle each of these, and run it again"),
        )
    written: list[Path] = []
    if not dry_run:
        with progress(plan.steps(), "entries", quiet=as_json) as advance:
            Run(session, plan, advance).carry_out()
        written = write_tables(tables or (accounts or Path()).parent / "mappings", plan)
    if as_json:
        document = {"changes": plan.steps(), "equal": plan.equal, "plan": plan.lines, "tables": list(map(str, written))}
        show_document(msgspec.json.encode(document))
        return
    _tell_end(plan, written, dry_run=dry_run)


def _tell_end(plan: Plan, tables: list[Path], *, dry_run: bool) -> None:
    if plan.equal:
        say(f"{plan.equal} {'application is' if plan.equal == 1 else 'applications are'} equal")
    if not plan.steps():
        say("nothing to change")
    else:
        entries, are = ("1 entry", "is") if plan.steps() == 1 else (f"{plan.steps()} entries", "are")
        say(f"{entries} {'would be' if dry_run else are} imported")
    if len(tables) > MOST_TOLD:
        say(f"next: fill in the credentials in {tables[0].parent}, then for each file: ssoctl mapping load APP FILE")
        return
    for path in tables:
        say(f"next: fill in the credentials in {path}, then: ssoctl mapping load {path.stem} {path}")
