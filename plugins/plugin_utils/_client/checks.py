# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides whether a host can be a client."""

import dataclasses
import os
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._model.platforms import HostPlatform, platform_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.names import certificate_name_errors


@dataclasses.dataclass(frozen=True, kw_only=True)
class Survey:
    """What the action _client_survey has found on a host. The role reads it as `_sso_client`."""

    reachable: bool = True
    # Why the host could not be read.
    msg: str = ""
    # The member `host` of the result of the module host_state. It is empty in a test with sso_mock_values.
    found: t.Mapping[str, t.Any] = dataclasses.field(default_factory=dict)
    # An SSO server has ssoctl and a certificate already.
    needs_ssoctl: bool = False
    is_set_up: bool = False
    lacks_directories: bool = False
    has_service: bool = False
    certificate: str = ""


@dataclasses.dataclass(frozen=True)
class Client:
    """`platform` is from the module host_state."""

    name: str
    has_servers: bool
    platform: t.Mapping[str, t.Any]
    is_set_up: bool
    runs_ssod: bool
    missing_group: str = ""


def list_template_directories(inventory_dir: str, search_path: t.Sequence[str]) -> list[str]:
    """For sso_deliveries. A template must be beside the inventory's folder, because Ansible reads every file in that folder as an inventory."""
    beside_inventory = [os.path.dirname(inventory_dir), inventory_dir] if inventory_dir else []
    bases = [os.getcwd(), *beside_inventory, *search_path[-1:]]
    return [*(os.path.join(base, "templates") for base in bases), os.getcwd()]


def client_errors(client: Client) -> list[str]:
    errors = [*certificate_name_errors([client.name]), *platform_errors(HostPlatform(client.platform, client.name, (), is_set_up=client.is_set_up))]
    if client.platform.get("user", "root") != "root":
        errors.append(f"the tasks run as {client.platform['user']} on {client.name}: log in as root, or allow sudo")
    if not client.has_servers:
        errors.append("the inventory has no host in the group sso_servers: add the inventory of Holdfast with a second -i")
    if client.missing_group:
        errors.append(f"sso_client_group is {client.missing_group}, and {client.name} has no such group: create it first")
    if client.runs_ssod:
        errors.append(f"{client.name} is still an SSO server, and may have the master secret: put it into sso_servers, and run remove_server.yml first")
    return errors
