# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the plan decides for all hosts of a run."""

import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._model.host import Host
from ansible_collections.holdfast.sso.plugins.plugin_utils._server.plan import Plan, Run, plan_run

ADDRESSES = {"address": "a:7443", "listen": "0.0.0.0:7443", "database": ""}


def server(name: str, parts: t.Sequence[str] = ("ledger",), **fields: t.Any) -> Host:
    return Host(name=name, found={"parts": parts}, wanted_addresses=ADDRESSES, **fields)


def plan(*hosts: Host, others: t.Sequence[dict[str, t.Any]] = ()) -> Plan:
    return plan_run(Run(hosts=hosts, groups={"sso_servers": [*(each.name for each in hosts), "outside"]}, others=others))


def test_new_environment_has_no_signer() -> None:
    found = plan(server("m1", parts=()))
    assert (found.is_new, found.signers) == (True, [])


def test_server_outside_the_limit_shows_that_the_environment_exists_and_signs() -> None:
    outside = {"item": "outside", "host": {"parts": ["ledger", "keyring"]}}
    found = plan(server("new", parts=()), others=[outside])
    assert (found.is_new, found.signers) == (False, ["outside"])


def test_server_that_can_sign_now_is_the_signer() -> None:
    assert plan(server("stopped", signer_rank=1), server("working", signer_rank=3), server("new")).signers == ["working", "stopped"]
