"""`ssoctl servers`: the enrolled servers, which get the keyring, and the revoked certificates."""

from pathlib import Path
from typing import Annotated

import typer

from ssod.cli.common.client import api_path
from ssod.cli.common.options import AsJson, Yes
from ssod.cli.common.output import (
    abbreviate_list,
    echo,
    print_indented_json,
    print_json_or_table,
    print_json_or_text,
    print_table,
    warn,
)
from ssod.cli.common.prompts import confirm
from ssod.cli.common.session import get_session
from ssod.cli.common.steps import ChangeStep
from ssod.cli.common.tables import revocations_table
from ssod.cli.server.certificates import read_certificate_to_revoke
from ssod.cli.server.status_tables import servers_table
from ssod.schemas.base import Nothing
from ssod.schemas.servers import Revocations, Server, ServerRemoved, Servers
from ssod.schemas.status import Status

app = typer.Typer(no_args_is_help=True, help="Enrol and remove servers, and revoke certificates.")

LIST_SERVERS_COMMAND = "ssoctl servers list"
HINT_SIGN_ENROLMENT = "run `ssoctl servers enrol` on the master, or on another server that has the keyring"
ServerName = Annotated[str, typer.Argument(metavar="NAME", help="The server's name, as in its certificate.")]


@app.command("list")
def list_servers(context: typer.Context, as_json: AsJson = False) -> None:
    """List every enrolled server with its last report."""
    client = get_session(context).client
    response = client.get(api_path("servers"), Servers)
    if as_json:
        print_indented_json(response.raw)
        return
    environment = client.get(api_path("status"), Status).document.environment
    print_table(servers_table(response.document.servers, environment))
    if unsigned := [each.name for each in response.document.servers if each.signed is False]:
        warn(f"the enrolment of {abbreviate_list(unsigned)} is not signed, so the servers ignore it")
        warn(f"if you know the server and its address, {HINT_SIGN_ENROLMENT}")


@app.command()
def enrol(
    context: typer.Context,
    name: ServerName,
    address: Annotated[str, typer.Argument(metavar="ADDRESS", help="HOST:PORT at which other servers reach it.")],
    may_become_master: Annotated[
        bool, typer.Option("--may-become-master", help="Make it a standby, which keeps a sealed copy of the keyring on its disk.")
    ] = False,
    as_json: AsJson = False,
) -> None:
    """Enrol a server, so that it gets the keyring; or change the address of an enrolled server, or whether it may become master."""
    response = get_session(context).client.send_change(
        "PUT",
        api_path("servers", name),
        {"address": address, "may_become_master": may_become_master},
        Server,
        ChangeStep(f"server {name} was enrolled", LIST_SERVERS_COMMAND),
    )
    if not response.document.signed:
        warn(f"this server has no keyring, so it cannot sign the enrolment of {name}")
        warn(f"if the environment has a master secret already, {HINT_SIGN_ENROLMENT}")
    if as_json:
        print_indented_json(response.raw)
        return
    server = response.document
    echo(f"{server.name} at {server.address} is enrolled, as {'a standby' if server.may_become_master else 'a server'}")


@app.command()
def remove(context: typer.Context, name: ServerName, yes: Yes = False, as_json: AsJson = False) -> None:
    """Remove a server. All servers refuse its certificates at once. The removed server keeps the keyring in its memory until it is
    stopped.
    """
    confirm(f"remove server {name}: it gets no keyring from then on, and its certificates are refused everywhere", yes=yes)
    response = get_session(context).client.send_change(
        "DELETE", api_path("servers", name), None, ServerRemoved, ChangeStep(f"server {name} was removed", LIST_SERVERS_COMMAND)
    )
    if as_json:
        print_indented_json(response.raw)
        return
    revoked = len(response.document.revoked)
    echo(f"{name} is removed, and {revoked} certificate{'' if revoked == 1 else 's'} of it refused everywhere")
    echo("left to do: stop ssod there, and remove it from the SSO database's list; remove_server.yml does both")


@app.command()
def revoked(context: typer.Context, as_json: AsJson = False) -> None:
    """List the certificates that this server refuses now."""
    response = get_session(context).client.get(api_path("revocations"), Revocations)
    print_json_or_table(response, revocations_table, as_json=as_json)


@app.command()
def revoke(
    context: typer.Context,
    file: Annotated[Path, typer.Argument(metavar="FILE", help="The certificate, as PEM.")],
    yes: Yes = False,
    as_json: AsJson = False,
) -> None:
    """Revoke the certificate of a program, and all others with the same key, on every server. For the certificate
    of an SSO server, use `servers remove`.
    """
    key, certificate = read_certificate_to_revoke(file)
    confirm(f"refuse the certificate of {certificate['name']} with the key {key} everywhere", yes=yes)
    response = get_session(context).client.send_change(
        "PUT",
        api_path("revocations", key),
        certificate,
        Nothing,
        ChangeStep("the certificate was revoked", "ssoctl servers revoked"),
    )
    print_json_or_text(
        response,
        f"the certificate of {certificate['name']} is refused everywhere; to undo that: ssoctl servers restore {key}",
        as_json=as_json,
    )


@app.command()
def restore(
    context: typer.Context,
    key: Annotated[str, typer.Argument(metavar="KEY", help="The key, as `ssoctl servers revoked` shows it.")],
    yes: Yes = False,
    as_json: AsJson = False,
) -> None:
    """Cancel a revocation: certificates with this key are accepted again."""
    confirm(f"accept certificates with the key {key} again", yes=yes)
    response = get_session(context).client.send_change(
        "DELETE", api_path("revocations", key), None, Nothing, ChangeStep("the revocation was cancelled", "ssoctl servers revoked")
    )
    print_json_or_text(response, "certificates with this key are accepted again", as_json=as_json)
