# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides which files of the user's own CA a service gets, and what its certificate must allow."""

import dataclasses
import os
import typing as t

from ansible.module_utils.parsing.convert_bool import boolean
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.service import Service, Variable


@dataclasses.dataclass(frozen=True)
class OwnFiles:
    """`pair` are sso_certificate_file and sso_certificate_key_file, and `service_pair` the two that begin with sso_service_.

    `service` is ssod, postgresql, client or another one. Other hosts reach it at `address`. `are_remote`: the files are on the host.
    """

    name: str
    groups: t.Mapping[str, t.Sequence[str]]
    service: str
    pair: t.Sequence[str]
    service_pair: t.Sequence[str]
    ca: str
    are_remote: bool
    address: str
    topology: str
    database_host: str
    database_address: str

    @property
    def chosen_pair(self) -> t.Sequence[str]:
        return self.service_pair if all(self.service_pair) and self.service != "ssod" else self.pair


def read_own_files(service: Service, groups: t.Mapping[str, t.Sequence[str]], variable: Variable) -> OwnFiles:
    def text(name: str) -> str:
        return str(variable(name, ""))

    return OwnFiles(
        name=service.host,
        groups=groups,
        service=service.kind,
        pair=[text("sso_certificate_file"), text("sso_certificate_key_file")],
        service_pair=[text("sso_service_certificate_file"), text("sso_service_certificate_key_file")],
        ca=text("sso_certificate_ca_file"),
        are_remote=boolean(variable("sso_certificate_files_remote", True), strict=False),
        address=service.address,
        topology=text("sso_topology"),
        database_host=text("sso_database_host") if service.kind == "postgresql" else "",
        database_address=text("sso_database_address") if service.kind == "postgresql" else "",
    )


def plan_own_files(files: OwnFiles) -> dict[str, t.Any]:
    """The `errors` of the variables, the `sources` of the three files, and the `requirements` for the certificate."""
    paths = [path if files.are_remote else _find_on_control_node(path) for path in (*files.chosen_pair, files.ca)]
    return {
        "errors": list(_file_errors(files)),
        "sources": dict(zip(("certificate", "key", "ca"), paths, strict=True)),
        "requirements": _requirements(files),
    }


def _find_on_control_node(path: str) -> str:
    """A relative path begins where the playbook was started. If there is no such file, Ansible looks beside the playbook and in the role."""
    full = os.path.abspath(os.path.expanduser(path))
    return full if os.path.isfile(full) else path


def _file_errors(files: OwnFiles) -> t.Iterator[str]:
    if not all([*files.chosen_pair, files.ca]):
        yield (
            'sso_certificate_source is "files": set sso_certificate_file, sso_certificate_key_file and sso_certificate_ca_file,'
            ' or leave sso_certificate_source at "environment_ca"'
        )
    if files.service != "ssod" and files.name in files.groups.get("sso_servers", ()) and files.chosen_pair[1] == files.pair[1]:
        yield (
            f"{files.name} also runs ssod, and a service with the key of ssod could get the master secret: name a certificate with another key"
            " in sso_service_certificate_file and sso_service_certificate_key_file. If both have used one key so far, leave that key to the"
            " service, and give ssod a new one"
        )


def _requirements(files: OwnFiles) -> dict[str, t.Any]:
    is_postgresql, is_cluster = files.service == "postgresql", files.topology == "database_cluster"
    is_client = not is_postgresql or is_cluster  # PostgreSQL logs in to other servers only in a database cluster
    logs_in = is_client and files.service in ("ssod", "postgresql") and files.groups.get("sso_database")
    if is_postgresql:
        reached_at = [files.database_host or (files.database_address.partition("/")[0] if is_cluster else "") or files.address]
    else:
        reached_at = [files.address] if files.service == "ssod" and files.groups.get("sso_monitoring") else []
    return {
        "server_name": "" if is_postgresql else files.name,
        "database_login": files.name if logs_in else "",
        "reached_at": reached_at,
        "usages": ["clientAuth"] if files.service == "client" else ["serverAuth", "clientAuth"] if is_client else ["serverAuth"],
    }
