# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Lists the servers for the client.toml of one host, and says which clients may have an old list."""

import hashlib
import typing as t

from ansible.errors import AnsibleActionFail, AnsibleUndefinedVariable
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.locations import host_port
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.servers import abbreviate_names

DEFAULT_PORT = 7443


def list_servers(*, name: str, servers: t.Sequence[str], hostvars: t.Mapping[str, t.Mapping[str, t.Any]]) -> list[dict[str, str]]:
    """Each host gets its own order, so that the servers share the clients. A server asks itself first."""
    ordered = sorted(servers, key=lambda server: (server != name, hashlib.sha256(f"{name} {server}".encode()).digest()))
    return [{"name": server, "address": _address_of(server, hostvars[server])} for server in ordered]


def describe_old_lists(*, clients: t.Sequence[str], check_mode: bool) -> str:
    verb = "would keep" if check_mode else "keep"
    if not clients:
        return f"clients of another inventory, and servers with deliveries, {verb} their old list of servers. Next, if you have any: run site.yml"
    step = "run site.yml, with the inventory that has them. It also updates the deliveries of servers"
    return f"these clients {verb} their old list of servers: {abbreviate_names(clients)}. Next: {step}"


def _address_of(server: str, variables: t.Mapping[str, t.Any]) -> str:
    """As in the role server, whose defaults are not in `hostvars`. Raises AnsibleActionFail."""
    try:
        return str(variables.get("sso_address") or host_port(str(variables.get("ansible_host", server)), int(variables.get("sso_port", DEFAULT_PORT))))
    except AnsibleUndefinedVariable as error:
        raise AnsibleActionFail(
            f"the address of the server {server} needs a fact or a variable that this run does not have ({error.message})."
            " Next: write its sso_address into the inventory, or switch Ansible's fact cache on"
        ) from None
