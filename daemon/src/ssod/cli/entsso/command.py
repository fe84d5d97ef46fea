"""`ssoctl original`: imports applications, configurations and mappings from Microsoft's Enterprise Single Sign-On."""

from pathlib import Path
from typing import Annotated

import msgspec
import typer

from ssod.cli.common.client import api_path
from ssod.cli.common.errors import UsageError
from ssod.cli.common.files import require_unused_path, write_private_file
from ssod.cli.common.options import DryRun, path_argument, path_option
from ssod.cli.common.output import echo, print_indented_json, warn
from ssod.cli.common.progress import progress_bar
from ssod.cli.common.session import get_session
from ssod.cli.common.steps import ChangeStep
from ssod.cli.entsso.accounts import WindowsAccountMap, extend_accounts_file, read_accounts_file
from ssod.cli.entsso.plan import Plan
from ssod.cli.entsso.reader import EntssoFileReader, build_import_plan, parse_import_options
from ssod.cli.entsso.runner import ImportPlanRunner, write_credential_templates
from ssod.entsso.accounts import is_sample_placeholder
from ssod.entsso.merge import ImportOptions, merge_entsso_files
from ssod.entsso.names import assign_unique_names
from ssod.entsso.principals import find_windows_account_uses
from ssod.schemas.applications import Applications

app = typer.Typer(no_args_is_help=True, help="Import from Microsoft's Enterprise Single Sign-On.")

# More problems than this are only counted.
MAX_LISTED_IN_IMPORT_REPORT = 50

Files = Annotated[list[Path], path_argument("XML of ssomanage, exports of the snap-in, or settings of BTDF.", metavar="FILE")]
NewNames = Annotated[
    list[str] | None,
    typer.Option(
        "--name", metavar="APP", help="The new name of the application. If there are several, write OLD=NEW; can be repeated."
    ),
]
ExcludedApplications = Annotated[
    list[str] | None, typer.Option("--without", metavar="APP", help="Leave out this application; can be repeated.")
]
PasswordFile = Annotated[
    Path | None,
    path_option(
        "--passphrase-file",
        "A file with the password of encrypted exports, on one line. Without it, you are asked at the terminal.",
    ),
]
IdentityFile = Annotated[
    Path | None,
    path_option("--identity-file", "The file from `original key`, which decrypts the export of a running server.", metavar="KEY"),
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


@app.command()
def key(
    context: typer.Context,
    output: Annotated[Path, path_option("--output", "The file for the key (mode 0600).", metavar="KEY")],
) -> None:
    """Create a key that protects an export from a running Enterprise Single Sign-On server.

    Prints the public key, which samples/export_entsso.ps1 takes as -Recipient.
    """
    import pyrage

    require_unused_path(output, "name a new file: a key is never replaced")
    identity = pyrage.x25519.Identity.generate()
    step = ChangeStep(f"key {output} was made", f"ls -l {output}")
    with get_session(context).steps.track(step):
        write_private_file(output, f"# {identity.to_public()}\n{identity}\n".encode())
    echo(str(identity.to_public()))


@app.command()
def decrypt(
    context: typer.Context,
    *,
    file: Annotated[Path, path_argument("An export of the snap-in or of a running server.")],
    output: Annotated[Path, path_option("--output", "The file for the text (mode 0600).")],
    password: PasswordFile = None,
    identity: IdentityFile = None,
) -> None:
    """Decrypt an export, so that you can correct what the import refuses. The new file has all values in clear text."""
    require_unused_path(output, "name a new file")
    content = EntssoFileReader(password, None, None, identity).decrypt(file)
    with get_session(context).steps.track(ChangeStep(f"{output} was written", f"ls -l {output}")):
        write_private_file(output, content)
    echo(f"{output} has all values in clear text: delete it after the import")


@app.command()
def accounts(
    *,
    files: Files,
    output: Annotated[Path, path_option("--output", "The file for the list of accounts. Its existing lines are kept.")],
    without: ExcludedApplications = None,
    environment: Environment = None,
    encoding: Encoding = None,
) -> None:
    """List the Windows accounts in the files, so that you can fill in which user or group each of them is here."""
    exports = EntssoFileReader(None, environment, encoding).read_all(files, encrypted=False)
    # The import needs the accounts of all applications, also of those that it renames with --name.
    names = assign_unique_names(each.name or name for name, content in exports for each in content.applications)
    uses = list(
        find_windows_account_uses(merge_entsso_files(exports, ImportOptions(renamed=names, excluded=frozenset(without or []))))
    )
    for account in dict.fromkeys(account for account, _unused in uses if is_sample_placeholder(account)):
        warn(f"{account} is a placeholder of a sample, and is left out: write the real account into the file")
    new, total = extend_accounts_file(output, ((account, use) for account, use in uses if not is_sample_placeholder(account)))
    echo(f"{output}: {new} new account{'' if new == 1 else 's'}, {total} in all")
    if new:
        echo("next: fill in the principal for each account")


@app.command("import")
def import_entsso_files(  # noqa: PLR0913  the parameters are the flags
    context: typer.Context,
    *,
    files: Files,
    accounts: Annotated[
        Path | None,
        path_option("--accounts", "The file that names the principal for each Windows account (see `original accounts`)."),
    ] = None,
    name: NewNames = None,
    without: ExcludedApplications = None,
    unmasked: Annotated[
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
        path_option(
            "--tables",
            "Write tables for mappings without credentials to this directory. Default: `mappings` beside the accounts.",
            metavar="DIRECTORY",
        ),
    ] = None,
    password: PasswordFile = None,
    identity: IdentityFile = None,
    environment: Environment = None,
    encoding: Encoding = None,
    dry_run: DryRun = False,
    as_json: Annotated[bool, typer.Option("--json", help="Print the plan and the counts as JSON.")] = False,
) -> None:
    """Show which entries of the files are new, equal or different, and then import the files. After an interruption, run the
    command again: it continues where it stopped.
    """
    session = get_session(context)
    reader = EntssoFileReader(password, environment, encoding, identity)
    exports = reader.read_all(files)
    existing = {each.name: each for each in session.client.get(api_path("applications"), Applications).document.applications}
    options = parse_import_options(
        name or [], without or [], unmasked or [], accept_placeholders=accept_placeholders, replace=replace
    )
    account_map = WindowsAccountMap(read_accounts_file(accounts) if accounts else {}, accounts)
    merged = merge_entsso_files(exports, options, existing)
    with progress_bar(None, "comparisons", quiet=as_json) as advance:
        plan, problems = build_import_plan(session.client, existing, merged, options, account_map, advance)
    if not as_json:
        for line in plan.lines:
            echo(line)
    if problems:
        more = [f"and {len(problems) - MAX_LISTED_IN_IMPORT_REPORT} more"] if len(problems) > MAX_LISTED_IN_IMPORT_REPORT else []
        raise UsageError(
            "nothing was imported, because something is missing or not supported",
            conditions=[*problems[:MAX_LISTED_IN_IMPORT_REPORT], *more],
            next_step=reader.add_decrypt_hint("fix each of these, and run it again"),
        )
    templates: list[Path] = []
    if not dry_run:
        with progress_bar(plan.step_count(), "entries", quiet=as_json) as advance:
            ImportPlanRunner(session, plan, advance).run()
        templates = write_credential_templates(tables or (accounts or Path()).parent / "mappings", plan)
    if as_json:
        document = {"changes": plan.step_count(), "equal": plan.equal, "plan": plan.lines, "tables": list(map(str, templates))}
        print_indented_json(msgspec.json.encode(document))
        return
    _print_import_summary(plan, templates, dry_run=dry_run)


def _print_import_summary(plan: Plan, tables: list[Path], *, dry_run: bool) -> None:
    if plan.equal:
        echo(f"{plan.equal} {'application is' if plan.equal == 1 else 'applications are'} equal")
    if not plan.step_count():
        echo("nothing to change")
    else:
        entries, are = ("1 entry", "is") if plan.step_count() == 1 else (f"{plan.step_count()} entries", "are")
        echo(f"{entries} {'would be' if dry_run else are} imported")
    if len(tables) > MAX_LISTED_IN_IMPORT_REPORT:
        echo(f"next: fill in the credentials in {tables[0].parent}, then for each file: ssoctl mapping load APP FILE")
        return
    for path in tables:
        echo(f"next: fill in the credentials in {path}, then: ssoctl mapping load {path.stem} {path}")
