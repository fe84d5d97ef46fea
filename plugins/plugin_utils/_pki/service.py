# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""What the variables of the role pki say about the service that gets a certificate."""

import dataclasses
import re
import typing as t

from ansible.module_utils.parsing.convert_bool import boolean
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.inventory import Groups
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.variables import as_list

# Returns the value of a variable, or the default if it is not set.
Variable = t.Callable[[str, t.Any], t.Any]

KINDS_BY_DIRECTORY = {"/etc/ssod/tls": "ssod", "/etc/ssoctl/tls": "client"}


@dataclasses.dataclass(frozen=True, kw_only=True)
class Service:
    host: str
    # ssod, client, postgresql, or "" for any other
    kind: str = ""
    directory: str
    # They may read the private key.
    owner: str = "root"
    group: str = "root"
    # The other hosts reach it at `address`. `ssh_host` may be an alias of one administrator.
    address: str = ""
    ssh_host: str = ""
    # The first one is the host's name, by which other servers and PostgreSQL identify it.
    names: t.Sequence[str]
    days: int | None = None
    renew_days: int = 0
    takes_crl: bool = False

    @property
    def is_ssod(self) -> bool:
        return self.kind == "ssod"

    @property
    def is_client(self) -> bool:
        return self.kind == "client"

    @property
    def key_mode(self) -> str:
        return "0640" if self.owner == "root" else "0600"

    def path(self, name: str) -> str:
        return f"{self.directory}/{name}"


def read_service(host: str, groups: Groups, variable: Variable) -> Service:
    def text(name: str) -> str:
        return str(variable(name, ""))

    directory, takes_crl = text("sso_certificate_directory"), boolean(variable("sso_certificate_takes_crl", False), strict=False)
    kind = KINDS_BY_DIRECTORY.get(directory, "postgresql" if takes_crl else "")
    ssh_host = text("ansible_host") or host
    configured = text("sso_database_host") if kind == "postgresql" else re.sub(r":[0-9]+$", "", text("sso_address")) if kind == "ssod" else ""
    # These addresses move between the members of a cluster.
    moving = [text("sso_database_address"), text("sso_cluster_address")] if host in groups.get("sso_cluster", ()) else []
    # The roles of these services name the addresses that they need. With ansible_host, each administrator might want another certificate.
    if kind == "postgresql":
        needs_ssh_host = text("sso_topology") != "database_cluster"
    else:
        needs_ssh_host = bool(kind) or not any(host in groups.get(each, ()) for each in ("sso_monitoring", "sso_event_listener"))
    addresses = [configured or (ssh_host if needs_ssh_host else ""), *(each.partition("/")[0] for each in moving)]
    return Service(
        host=host,
        kind=kind,
        directory=directory,
        owner=text("sso_certificate_owner"),
        group=text("sso_certificate_group"),
        address=configured or ssh_host,
        ssh_host=ssh_host,
        names=[f"DNS:{host}", *filter(None, addresses), *map(str, as_list(variable("sso_certificate_names", [])))],
        days=int(variable("sso_certificate_days", 0) or 0) or None,
        renew_days=int(variable("sso_certificate_renew_days", 0)),
        takes_crl=takes_crl,
    )
