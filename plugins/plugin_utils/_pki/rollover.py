# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides whether the rollover of the environment's CA goes on to its next step, which is `trust`, `issue`, `drop` or `undone`."""

from __future__ import annotations

import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._preflight.servers import Groups, Looks, summary

# For each step, the steps from which it can be reached. The step "" means that there is no rollover.
FOLLOWS = {"trust": ("", "issue"), "issue": ("trust",), "drop": ("issue",), "undone": ("trust",)}


class Wishes(t.NamedTuple):
    """What the operator wants: go back to the old CA, stop trusting it, or start a rollover. A CA that expires soon also starts one."""

    undo: bool = False
    drop: bool = False
    renew: bool = False


def goes_on(to: str, step: str, wishes: Wishes) -> bool:
    """Whether the rollover moves from its current `step` to the step `to`."""
    if step not in FOLLOWS[to]:
        return False
    if to == "undone" or (to, step) == ("trust", "issue"):
        return wishes.undo
    if to == "drop":
        return wishes.drop
    return not wishes.undo and (step != "" or wishes.renew)


class Others(t.NamedTuple):
    """What Holdfast does not manage: the certificates of the servers, or a database that does not trust the new CA yet."""

    certificates: bool = False
    database: bool = False


def step_faults(to: str, groups: Groups, looks: Looks, shown: t.Mapping[str, t.Any], others: Others, new_ca: str) -> list[str]:
    """Every reason against this step. `shown` is what each server's certificate must show before the step. `new_ca` is the file of the new CA."""
    faults = []
    if others.certificates:
        faults.append("sso_certificate_source is files: the CA is yours; roll it over by the steps of docs/operations/certificates.md")
    if others.database and to == "issue":
        faults.append(
            "the SSO database is run by others, and refuses servers whose CA it does not trust: ask them to trust"
            f" {new_ca} beside the old one, then run this with -e sso_ca_database_trusts=true"
        )
    return [*faults, *_server_faults(groups, looks, shown)]


def _server_faults(groups: Groups, looks: Looks, shown: t.Mapping[str, t.Any]) -> list[str]:
    """Every server that has not completed the previous step. This includes servers that are down: they would come back with a certificate
    that the others refuse.
    """
    seen = summary(looks)
    faults = []
    if not seen.environment:
        faults.append("no server reaches the SSO database, so it is not known which servers there are: bring it back first")
    for name in sorted({*seen.enrolled, *looks}):
        if name not in groups.get("sso_servers", ()):
            faults.append(f"{name} is enrolled and not in the inventory: add it there, or remove it (remove_server.yml)")
        elif name not in looks:
            faults.append(f"--limit leaves {name} out, and every server has to take this step: run this without --limit")
        elif name not in seen.answering:
            faults.append(
                f"{name} does not answer, and would come back with a certificate or a CA that the others do not know: bring it back, or"
                " remove it (remove_server.yml)"
            )
        else:
            certificate = looks[name]["server"]["certificate"]
            faults += [f"{name} has not taken the step before ({what}): run this again" for what, wanted in shown.items() if certificate[what] != wanted]
    return faults
