# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides which task files of the role pki have work on a host."""

import dataclasses
import os
import typing as t


@dataclasses.dataclass(frozen=True)
class Host:
    """`found` are the lines of the module tls_files. `is_complete`: the module ca has found that the certificate and the CA are right, and
    that the certificate does not expire soon. `key` has the wanted `path`, `mode`, `owner` and `group` of the private key.
    """

    source: str
    ca_certificate: str
    found: t.Sequence[str]
    is_complete: bool
    key: t.Mapping[str, str]
    has_refused_keys: bool
    renewal_timer: str
    has_crl: bool
    is_predicted: bool = False  # check mode has not installed the Python that makes the key


def certificate_steps(host: Host) -> list[str]:
    if host.is_predicted:
        return ["predict"]
    if host.source == "files":
        return ["files"]
    has_ca = os.path.isfile(host.ca_certificate)  # check mode makes none
    has_key = " ".join(["==", host.key["mode"][1:], host.key["owner"], host.key["group"], host.key["path"]]) in host.found
    steps = {
        "renewal_remove": any(host.renewal_timer in line for line in host.found),
        "replace_refused_key": has_ca and host.has_refused_keys,
        "certificate": has_ca and not host.has_refused_keys and not (host.is_complete and has_key),
        "install_crl": host.has_crl,
    }
    return [name for name, is_due in steps.items() if is_due]


@dataclasses.dataclass(frozen=True)
class Run:
    """Each of the `hosts` has the CAs that it trusts in `__sso_found`. `name` is the one that asks."""

    name: str
    hosts: t.Sequence[str]
    other_hosts: t.Sequence[str]
    hostvars: t.Mapping[str, t.Mapping[str, t.Any]]
    needs_facts: bool
    is_server: bool
    needed_passphrase_file: str


def control_node_steps(run: Run) -> list[str]:
    """What else the run must read before it trusts this control node."""

    def trusts_a_ca(host: str) -> bool:
        return "/ca.pem" in run.hostvars[host].get("__sso_found", {}).get("stdout", "")

    lacks_passphrase = run.needed_passphrase_file and not os.path.isfile(run.needed_passphrase_file)
    steps = {
        "facts": run.needs_facts,
        "other_hosts": run.other_hosts and not any(map(trusts_a_ca, run.hosts)),
        "backup": lacks_passphrase and run.is_server and trusts_a_ca(run.name),
    }
    return [step for step, is_due in steps.items() if is_due]
