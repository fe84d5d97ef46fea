"""Makes the web hosts clients. They get the password of the role `billing` of the PostgreSQL on pg1."""

from __future__ import annotations

from pathlib import Path

import pytest
from support.billing import CLIENTS, FIELDS, PSQL, Billing
from support.environment import Environment
from support.leaks import LeakSearch

HERE = Path(__file__).parents[1]


@pytest.fixture(scope="session")
def billing(env: Environment, leak_search: LeakSearch) -> Billing:
    """The application, its target, and the web hosts before Holdfast has touched them."""
    env.ssh(
        "pg1",
        f"""set -e; cd /etc/postgresql/*/main; [ ! -e conf.d/billing.conf ] || exit 0
        echo "listen_addresses = '*'" >conf.d/billing.conf
        echo 'hostssl postgres billing all scram-sha-256' >>pg_hba.conf
        systemctl restart "postgresql@$(ls /etc/postgresql)-main"; {PSQL} -c 'CREATE ROLE billing LOGIN'""",
    )
    for host in CLIENTS:
        env.ssh(host, f"id billing || useradd --system billing; echo PGHOST={env.address('pg1')} >/etc/default/billing")
        unit = (HERE / "billing.service").read_bytes()
        env.ssh(host, "cat >/etc/systemd/system/billing.service; systemctl enable billing; systemctl start billing", stdin=unit, check=False)
    env.inventories.insert(-1, HERE / "inventory/clients.yml")
    billing = Billing(env, leak_search)
    billing.allow(*CLIENTS)
    billing.change_password()
    env.api("m1", "PUT", "/v1/applications/payroll", {"enabled": True, "users": ["user:payroll"], "fields": FIELDS})
    env.api("m1", "PUT", "/v1/applications/payroll/config/db", {"properties": {"password": billing.new_value()}})
    return billing


@pytest.fixture(scope="session")
def clients(env: Environment, billing: Billing) -> Billing:
    """Both clients are set up, and use the password."""
    if not all(env.ssh(host, "systemctl is-active holdfast-deliver", check=False).strip() == "active" for host in CLIENTS):
        env.run_playbook("site")
    billing.wait_until_used()
    return billing
