"""`ssoctl role`: the members of the environment-wide roles."""

from typing import Annotated

import typer

from ssod.cli.common.client import SsodClient, api_path
from ssod.cli.common.errors import UsageError
from ssod.cli.common.options import AsJson, DryRun
from ssod.cli.common.output import echo, print_indented_json, print_json_or_table
from ssod.cli.common.principals import exclude_principals, warn_of_unknown_principals
from ssod.cli.common.session import get_session
from ssod.cli.common.steps import ChangeStep
from ssod.cli.common.tables import roles_table
from ssod.schemas.access import ListedRole, Roles, RoleWritten

app = typer.Typer(no_args_is_help=True, help="Choose the administrators and auditors.")

LIST_ROLES_COMMAND = "ssoctl role list"
RoleName = Annotated[str, typer.Argument(metavar="ROLE", help="sso_administrator, sso_affiliate_administrator or sso_auditor.")]
Principals = Annotated[list[str], typer.Argument(metavar="PRINCIPAL", help="group:UNIX-GROUP, user:UNIX-USER or certificate:NAME.")]


@app.command("list")
def list_roles(context: typer.Context, as_json: AsJson = False) -> None:
    """List every role with its members: those on every server, and those in this server's configuration file."""
    response = get_session(context).client.get(api_path("roles"), Roles)
    print_json_or_table(response, roles_table, as_json=as_json)


@app.command("set")
def set_role_members(
    context: typer.Context,
    *,
    role: RoleName,
    principals: Annotated[
        list[str] | None,
        typer.Argument(metavar="PRINCIPAL", help="All members of the role. Without any, the role has no members."),
    ] = None,
    dry_run: DryRun = False,
    as_json: AsJson = False,
) -> None:
    """Replace the members of a role."""
    _put_role_members(get_session(context).client, role, principals or [], [], dry_run=dry_run, as_json=as_json)


@app.command()
def add(
    context: typer.Context, *, role: RoleName, principals: Principals, dry_run: DryRun = False, as_json: AsJson = False
) -> None:
    """Add members to a role."""
    client = get_session(context).client
    current = _get_role(client, role)
    members = sorted({*current.members, *exclude_principals(principals, current.members)})
    _put_role_members(client, role, members, current.lost, dry_run=dry_run, as_json=as_json)


@app.command()
def remove(
    context: typer.Context, *, role: RoleName, principals: Principals, dry_run: DryRun = False, as_json: AsJson = False
) -> None:
    """Remove members from a role. Members in a server's configuration file must be removed from that file."""
    client = get_session(context).client
    current = _get_role(client, role)
    absent = sorted(exclude_principals(set(principals), [*current.members, *current.lost]))
    if absent:
        raise UsageError(
            f"not among the members of {role}, and nothing was changed: {', '.join(absent)}",
            conditions=[
                f"{each} has the role through this server's configuration file"
                for each in absent
                if not exclude_principals([each], current.configured)
            ],
            next_step=f"see {LIST_ROLES_COMMAND}",
        )
    members, lost = (sorted(exclude_principals(each, principals)) for each in (current.members, current.lost))
    _put_role_members(client, role, members, lost, dry_run=dry_run, as_json=as_json)


def _get_role(client: SsodClient, role: str) -> ListedRole:
    roles = client.get(api_path("roles"), Roles).document.roles
    for current in roles:
        if current.role == role:
            return current
    raise UsageError(f"there is no role {role}", next_step=f"name one of {', '.join(each.role for each in roles)}")


def _put_role_members(
    client: SsodClient, role: str, members: list[str], keep_lost: list[str], *, dry_run: bool, as_json: bool
) -> None:
    path, body = api_path("roles", role), {"members": members, **({"keep_lost": keep_lost} if keep_lost else {})}
    response = client.send_change(
        "PUT", path, body, RoleWritten, ChangeStep(f"the members of {role} were changed", LIST_ROLES_COMMAND), dry_run=dry_run
    )
    warn_of_unknown_principals(response.document.members)
    if as_json:
        print_indented_json(response.raw)
        return
    changes = response.document.changes
    if not changes.added and not changes.removed:
        echo(f"{role}: nothing to change")
        return
    echo(f"{role} {'would be' if dry_run else 'is'} changed")
    for verb, principals in (("added", changes.added), ("removed", changes.removed)):
        if principals:
            echo(f"  {verb}: {', '.join(principals)}")
