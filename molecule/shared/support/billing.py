"""The application of the scenario `clients`: its password in Holdfast and in PostgreSQL, and the services that use it."""

from __future__ import annotations

import json
import secrets
from dataclasses import dataclass
from typing import Any

from .environment import Environment
from .leaks import LeakSearch
from .waiting import wait_for

CLIENTS = ("web1", "web2")
CREDENTIAL = "billing.service:db-password"
FIELDS = [{"name": "user"}, {"name": "password", "masked": True}]
PSQL = "runuser -u postgres -- psql -XAtq -v ON_ERROR_STOP=1"


@dataclass
class Billing:
    env: Environment
    leak_search: LeakSearch
    password: str = ""

    def new_value(self, prefix: str = "") -> str:
        value = prefix + secrets.token_hex(16)
        self.leak_search.secrets[f"password {len(self.leak_search.secrets)}"] = value.encode()
        return value

    def store(self, password: str, server: str = "m1") -> None:
        self.env.api(server, "PUT", "/v1/applications/billing/config/db", {"properties": {"user": "billing", "password": password}})

    def change_password(self, server: str = "m1") -> None:
        self.set_in_target(self.new_value())
        self.store(self.password, server)

    def set_in_target(self, password: str) -> None:
        """End all sessions, so that a later one shows a login with the new password."""
        self.password = password
        ended = "SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity WHERE usename = 'billing'"
        self.env.ssh("pg1", PSQL, stdin=f"ALTER ROLE billing PASSWORD '{self.password}'; {ended};".encode())

    def allow(self, *hosts: str) -> None:
        users = [f"certificate:{host}" for host in hosts]
        self.env.api("m1", "PUT", "/v1/applications/billing", {"enabled": True, "users": users, "fields": FIELDS})

    def served_by_nginx(self, host: str) -> str:
        return self.env.ssh(host, "curl --silent http://127.0.0.1:8080/", check=False).removeprefix("billing:")

    def is_logged_in(self, host: str) -> bool:
        return host in self.env.ssh("pg1", PSQL, stdin=b"SELECT application_name FROM pg_stat_activity WHERE usename = 'billing'").split()

    def wait_until_used(self, *hosts: str) -> None:
        for host in hosts or CLIENTS:
            wait_for(lambda host=host: self.served_by_nginx(host) == self.password, f"nginx on {host} has the password", interval=0.05)
            wait_for(lambda host=host: self.is_logged_in(host), f"the unit on {host} has logged in", interval=0.05)

    def status(self, host: str) -> dict[str, Any]:
        """The deliveries of a host, by name."""
        return {each["name"]: each for each in json.loads(self.env.ssh(host, "ssoctl deliver status --json", check=False))["deliveries"]}

    def wait_for_state(self, host: str, name: str, state: str) -> None:
        wait_for(lambda: self.status(host)[name]["state"] == state, f"{name} on {host} is {state}")

    def wait_until_current(self, *hosts: str) -> None:
        for host in hosts or CLIENTS:
            wait_for(lambda host=host: {each["state"] for each in self.status(host).values()} == {"current"}, f"{host} is current")

    def invocation(self, host: str, unit: str = "billing") -> str:
        return self.env.ssh(host, f"systemctl show --property InvocationID --value {unit}")
