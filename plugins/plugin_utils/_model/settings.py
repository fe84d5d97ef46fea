# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Reads what the inventory says of one host, with the types that the roles need."""

import dataclasses
import os
import typing as t

from ansible.module_utils.parsing.convert_bool import boolean
from ansible_collections.holdfast.sso.plugins.module_utils._ssod import layout
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.locations import full_path, host_port
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.servers import Groups
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.snapshot_places import parse_places

TLS_QUERY = f"sslmode=verify-full&sslrootcert={layout.ETC}/tls/ca.pem&sslcert={layout.ETC}/tls/server.pem&sslkey={layout.ETC}/tls/server.key"


@dataclasses.dataclass(frozen=True)
class Settings:
    """Most fields are the variables of the same name, without `sso_`. `database_ansible_host` is that of the first host of sso_database."""

    name: str
    groups: Groups
    address: str
    listen: str
    port: int = 7443
    operator: str = "root"
    may_become_master: bool = False
    topology: str = "standby_promotion"
    promotion: str = "manual"
    engine: str = "postgresql"
    database_host: str = ""
    database_ansible_host: str = ""
    database_port: int = 5432
    database_url: str | None = None
    database_password_file: str = ""
    page_listen: str | None = None
    local_api_listen: str | None = None
    sealing_provider: str = "systemd-creds"
    sealing_with_key: str = "auto"
    pin_file: str = ""
    token_module: str | None = None
    token_label: str | None = None
    cache_max_age: str | int = 0
    offline_max_age: str | int = 0
    snapshot_places: t.Sequence[str] = ()  # empty without snapshots
    snapshots: bool = True
    rclone_config: str = ""  # empty unless a place needs it
    distribution: str = ""
    check_ports: bool = True
    firewalld_zone: str = ""
    manage_selinux: bool | None = None
    monitoring_directory: str = "/etc/prometheus/holdfast"
    monitoring_install: bool = True
    cluster_name: str = ""

    @property
    def servers(self) -> t.Sequence[str]:
        return self.groups.get("sso_servers", ())

    @property
    def is_server(self) -> bool:
        return self.name in self.servers

    @property
    def group_names(self) -> list[str]:
        return [group for group, hosts in self.groups.items() if group.startswith("sso_") and self.name in hosts]

    @property
    def database_address(self) -> str:
        return host_port(self.database_host, self.database_port) if self.engine == "postgresql" else ""

    @property
    def url(self) -> str:
        """Where ssod finds the SSO database."""
        if self.engine == "postgresql":
            return f"postgresql+psycopg://ssod@{self.database_address}/sso?{TLS_QUERY}"
        return f"sqlite:///{layout.SQLITE_DATABASE}" if self.engine == "sqlite" else self.database_url or ""

    @property
    def sealing_files(self) -> list[str]:
        return layout.sealing_files(self.sealing_provider, self.sealing_with_key)

    @property
    def signs_of_set_up(self) -> list[str]:
        """A host with one of these files is set up: as a server, for the database, for monitoring, or as a quorum device."""
        quorum_device = f"/etc/corosync/qnetd/nssdb/cluster-{self.cluster_name}.crt"
        return [layout.CONFIG, "/etc/postgresql/tls/ca.pem", f"{self.monitoring_directory}/rules.yml", quorum_device]


def read_settings(name: str, groups: Groups, variable: t.Callable[[str], t.Any], database_ansible_host: str) -> Settings:
    """`variable` returns a variable of the host that the role's specification has accepted, or None."""

    def text(suffix: str, default: str = "") -> str:
        value = variable(f"sso_{suffix}")
        return default if value in (None, "") else str(value)

    def flag(suffix: str) -> bool:
        return bool(boolean(text(suffix, "true"), strict=False))

    floating_address = text("database_address").partition("/")[0] if text("topology") == "database_cluster" else ""
    places = [each["path"] for each in parse_places(variable("sso_snapshot_places"))] if flag("snapshots") else []
    return Settings(
        name=name,
        groups=groups,
        address=text("address"),
        listen=text("listen"),
        port=int(text("port")),
        operator=text("operator"),
        may_become_master=flag("may_become_master"),
        topology=text("topology"),
        promotion=text("promotion"),
        engine=text("database_engine"),
        database_host=text("database_host") or floating_address or database_ansible_host or next(iter(groups.get("sso_database", ())), ""),
        database_ansible_host=database_ansible_host,
        database_port=int(text("database_port")),
        database_url=text("database_url"),
        database_password_file=text("database_password_file"),
        page_listen=text("page_listen"),
        local_api_listen=text("local_api_listen"),
        sealing_provider=text("sealing_provider"),
        sealing_with_key=text("sealing_with_key"),
        pin_file=text("sealing_pin_file"),
        token_module=text("sealing_token_module"),
        token_label=text("sealing_token_label"),
        cache_max_age=text("sealed_cache_max_age"),
        offline_max_age=text("offline_max_age"),
        snapshots=flag("snapshots"),
        snapshot_places=places,
        rclone_config="" if all(map(os.path.isabs, places)) else full_path(variable("sso_snapshot_rclone_config")),
        distribution=text("distribution"),
        check_ports=flag("check_ports"),
        firewalld_zone=text("firewalld_zone"),
        manage_selinux=None if variable("sso_manage_selinux") is None else flag("manage_selinux"),
        monitoring_directory=text("monitoring_directory", Settings.monitoring_directory),
        monitoring_install=flag("monitoring_install"),
        cluster_name=text("cluster_name") or text("environment"),
    )
