# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides whether the rollover of the environment's CA goes on to its next step, which is `trust`, `issue`, `drop` or `undone`."""

import dataclasses
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._model.servers import Groups, ServerInfos, environment_summary

# For each step, the steps from which it can be reached. The step "" means that there is no rollover.
PREVIOUS_CA_ROLLOVER_STEPS = {"trust": ("", "issue"), "issue": ("trust",), "drop": ("issue",), "undone": ("trust",)}


def ca_step_is_due(to: str, step: str, undo: bool = False, drop: bool = False, renew: bool = False) -> bool:
    """Whether the rollover moves from its current `step` to the step `to`. The flags ask to go back to the old CA, to stop trusting it, or
    to start a rollover.
    """
    if step not in PREVIOUS_CA_ROLLOVER_STEPS[to]:
        return False
    if to == "undone" or (to, step) == ("trust", "issue"):
        return undo
    if to == "drop":
        return drop
    return not undo and (step != "" or renew)


@dataclasses.dataclass(frozen=True)
class CaRolloverStep:
    """What decides whether a CA's replacement may take the step `to`.

    `looks` has each host's result of server_info. `certificate` is the state that each server's certificate must have before the step.
    `database_trusts` says whether a database that somebody else manages trusts the new CA, and `programs_trust` whether the programs do.
    """

    to: str
    groups: Groups
    looks: ServerInfos
    certificate: t.Mapping[str, t.Any]
    source: str = "environment_ca"
    engine: str = "postgresql"
    database_trusts: bool = False
    programs_trust: bool = False
    pki_dir: str = "pki"
    programs: t.Sequence[str] = ()


def ca_step_errors(step: CaRolloverStep) -> list[str]:
    """Every reason against this step."""
    errors = []
    if step.source != "environment_ca":
        errors.append("sso_certificate_source is files: you manage the CA; to replace it, follow docs/operations/certificates.md")
    if step.engine == "external" and not step.database_trusts and step.to == "issue":
        errors.append(
            "the SSO database is run by others, and refuses servers whose CA it does not trust: ask them to trust"
            f" {step.pki_dir}/ca-new.pem beside the old one, then run this with -e sso_ca_database_trusts=true"
        )
    # Only a person knows whether a program's host has got its ca.pem.
    if step.to == "issue" and not step.programs_trust and step.programs:
        errors.append(
            f"these programs would refuse the servers unless they trust the new CA: {', '.join(step.programs)}. For each one that is in use, run"
            " issue_certificate.yml -e sso_program=NAME, and copy its ca.pem to its host. Then run this with -e sso_ca_programs_trust=true"
        )
    # The listener needs the new CA before the step `issue`, and a certificate from it before `drop`. It reads both only at its start.
    if step.to in ("issue", "drop") and not step.programs_trust and step.groups.get("sso_event_listener"):
        errors.append(
            "the event listener would get no more alerts: run event_listener.yml now, and restart ansible-rulebook. Then run this with"
            " -e sso_ca_programs_trust=true"
        )
    return [*errors, *_unfinished_ca_step_errors(step.groups, step.looks, step.certificate)]


def _unfinished_ca_step_errors(groups: Groups, infos: ServerInfos, expected: t.Mapping[str, t.Any]) -> list[str]:
    """Every server that has not completed the previous step. This includes servers that are down: they would come back with a certificate
    that the others refuse.
    """
    summary = environment_summary(infos)
    errors = []
    if not summary["environment"]:
        errors.append("no server reaches the SSO database, so it is not known which servers there are: bring it back first")
    for name in sorted({*summary["enrolled"], *infos}):
        if name not in groups.get("sso_servers", ()):
            errors.append(f"{name} is enrolled and not in the inventory: add it there, or remove it (remove_server.yml)")
        elif name not in infos:
            errors.append(f"--limit leaves {name} out, and every server has to take this step: run this without --limit")
        elif name not in summary["answering"]:
            errors.append(
                f"{name} does not answer, and would come back with a certificate or a CA that the others do not know: bring it back, or"
                " remove it (remove_server.yml)"
            )
        else:
            certificate = infos[name]["server"]["certificate"]
            outdated = [field for field, value in expected.items() if certificate[field] != value]
            errors += [f"{name} has not completed the previous step ({field}): run this again" for field in outdated]
    return errors
