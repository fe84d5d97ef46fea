# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides whether promote_master.yml may start. plan.py decides what it must do.

ssod decides whether a server is fit to be the master. This file adds what only the control node knows: the inventory, the cluster and the
backups. To add a condition, see CONTRIBUTING.md.
"""

import dataclasses
import re
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.new_environment import RESTORE
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.master import move_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.inventory import is_forbidden_as_master, may_become_master
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.servers import (
    STANDBY_TOPOLOGY,
    Groups,
    ServerInfo,
    abbreviate_names,
    candidate_hosts,
)

# Prints the XML of crm_mon, then the time at which a preference for the host expires, and then the cluster's name for the host.
ASK_CLUSTER = "/usr/sbin/crm_mon --one-shot --output-as=xml && date --utc --date '+10 minutes' '+%Y-%m-%d %H:%M:%SZ' && /usr/sbin/crm_node --name"
# ssod refuses to activate a plain server with this condition. The promotion removes its cause.
PLAIN_SERVER_CONDITION = "server.may_become_master is false in its configuration"


@dataclasses.dataclass(frozen=True)
class PromotionPreflight:
    """What is known before a promotion of `host`.

    `info` and `dry_run` are its results of the modules server_info and master_server, also if they have failed. `cluster` is the output of
    ASK_CLUSTER, and `obstacles` are what would prevent a failover there. `restore` has the reasons why the master secret
    could not be restored. `is_left_out` says whether --limit leaves the host out.
    """

    host: str
    groups: Groups
    info: ServerInfo
    dry_run: t.Mapping[str, t.Any] | None = None
    topology: str = STANDBY_TOPOLOGY
    database: str = "postgresql"
    database_resource: str = ""
    cluster: str = ""
    restore: t.Sequence[str] = ()
    expected_epoch: str | int | None = None
    hostvars: t.Mapping[str, t.Mapping[str, t.Any]] = dataclasses.field(default_factory=dict)
    is_left_out: bool = False
    obstacles: t.Sequence[t.Mapping[str, str]] = ()

    @property
    def variables(self) -> t.Mapping[str, t.Any]:
        """The host's variables. They are empty if its name is misspelled."""
        return self.hostvars[self.host] if self.host in self.hostvars else {}

    @property
    def environment(self) -> t.Mapping[str, t.Any]:
        return self.info.get("environment") or {}

    @property
    def server(self) -> t.Mapping[str, t.Any]:
        return self.info.get("server") or {}

    @property
    def other_candidates_text(self) -> str:
        """The other hosts that can be the master, for messages. Standbys come first."""
        plain = sorted(self.groups.get("sso_servers", ())) if self.topology == STANDBY_TOPOLOGY else []
        names = dict.fromkeys([*sorted(candidate_hosts(self.groups, self.topology)), *plain])
        return abbreviate_names([name for name in names if name != self.host]) or "none"

    @property
    def is_already_master(self) -> bool:
        return self.environment.get("master") == self.host and self.server.get("mastership") == "active"

    @property
    def is_done(self) -> bool:
        """Whether the host is the master already, and would stay it after a restart."""
        return self.is_already_master and not self.needs_restart

    @property
    def is_cluster(self) -> bool:
        return self.topology != STANDBY_TOPOLOGY

    @property
    def enrolment(self) -> t.Mapping[str, t.Any]:
        return next((each for each in self.info.get("servers") or () if each["name"] == self.host), {})

    @property
    def is_listed(self) -> bool:
        """Whether the inventory lets the host become the master."""
        return may_become_master(self.host, self.groups, self.variables)

    @property
    def needs_restart(self) -> bool:
        """Whether ssod runs as a plain server."""
        return self.topology == STANDBY_TOPOLOGY and self.server.get("may_become_master") is False

    @property
    def becomes_standby(self) -> bool:
        """The enrolment changes last. So this is also true if an earlier run was interrupted."""
        return self.needs_restart or (self.topology == STANDBY_TOPOLOGY and self.enrolment.get("may_become_master") is False)

    @property
    def has_working_master(self) -> bool:
        """Whether the master has answered the host just now. A server still counts as attached for seconds after a power cut."""
        peers = (self.info.get("everywhere") or {}).get("servers") or ()
        is_serving = any(each["answers"] and each["mastership"] == "active" and each["name"] != self.host for each in peers)
        return is_serving and self.server.get("state") == "attached"

    @property
    def needs_restore(self) -> bool:
        """Whether the host lacks the secret that the database names as current, or may lack it after its restart."""
        key_id = self.environment.get("current_key_id")
        if not key_id:
            return False
        if self.needs_restart:
            has_sealed_copy = self.server.get("sealed_key_id") == key_id and not self.server["sealing"]["cache"]
            return not (has_sealed_copy or self.has_working_master)
        return not self.is_already_master and key_id not in (self.server.get("held_key_ids") or ())

    @property
    def missing_key_ids(self) -> list[str]:
        """The other secrets that the host lacks after a rollback. They may be lost for good, so they refuse nothing."""
        return [] if self.needs_restore else list((self.info.get("rollback") or {}).get("missing_key_ids", ()))


def promotion_errors(promotion: PromotionPreflight) -> list[str]:
    """Every reason against making this host the master. Empty if the promotion may start."""
    host, alternatives = promotion.host, promotion.other_candidates_text
    if not host:
        return [f"sso_new_master is not set: name the new master with -e sso_new_master=HOST; it can be {alternatives}"]
    if host not in promotion.groups.get("sso_servers", ()):
        return [f"sso_new_master is {host}, which is not in group sso_servers: name one of {alternatives}"]
    if not promotion.server:
        reason = promotion.info.get("msg") or "no reason is known"
        return [f"{host} does not answer: {reason}. Others that can be the master: {alternatives}", *_cluster_promotion_errors(promotion)]
    if promotion.server.get("removed"):
        return [f"{host} was removed from the environment, and must not get the master secret. Others that can be the master: {alternatives}"]
    return [error for check in PROMOTION_CHECKS for error in check(promotion)]


def _cluster_promotion_errors(promotion: PromotionPreflight) -> t.Iterator[str]:
    host = promotion.host
    if promotion.topology == STANDBY_TOPOLOGY:
        return
    if host not in candidate_hosts(promotion.groups, promotion.topology):
        yield f"{host} is not a member of the cluster, which chooses the master: choose one of {promotion.other_candidates_text}"
    if promotion.topology == "database_cluster" and promotion.database == "external" and not promotion.is_already_master:
        yield (
            "the master follows a database cluster that others run: move its primary, and the master follows"
            f" (crm_resource --move --promoted --resource {promotion.database_resource} --node {host})"
        )
    if promotion.server.get("unfit") and not promotion.needs_restore:
        yield f"{host} is not fit to be the master: {'; '.join(promotion.server['unfit'])}"
    if promotion.server and not _is_online_with_quorum(promotion.cluster):
        yield f"{host} is not online in a cluster with quorum, so the cluster cannot move the master there: see crm_mon --one-shot on it"
    yield from move_errors(obstacles=promotion.obstacles, node=promotion.cluster.strip().rpartition("\n")[2], gets_secret=promotion.needs_restore)


def _is_online_with_quorum(output: str) -> bool:
    """`output` is that of ASK_CLUSTER."""
    return 'with_quorum="true"' in output and output.splitlines()[-1] in re.findall(r'<node name="([^"]+)"[^>]* online="true"', output)


def _unreachable_database_errors(promotion: PromotionPreflight) -> t.Iterator[str]:
    database = promotion.info["database"]
    if not database["reachable"] and not any(each["kind"] == "quorum" for each in promotion.obstacles):
        yield (
            f"the SSO database cannot be reached from {promotion.host}: {database.get('detail') or 'no detail'}. Bring it back. If it is lost,"
            f" {RESTORE}, which also makes a server the master"
        )


def _forbidden_server_errors(promotion: PromotionPreflight) -> t.Iterator[str]:
    if is_forbidden_as_master(promotion.variables) and not promotion.is_already_master:
        yield f"sso_may_become_master is false for {promotion.host}: remove that from the inventory, or choose one of {promotion.other_candidates_text}"


def _plain_server_errors(promotion: PromotionPreflight) -> t.Iterator[str]:
    host = promotion.host
    if not promotion.becomes_standby:
        return
    if promotion.server["name"] != host:
        yield f"the server on host {host} is {promotion.server['name']}: correct ansible_host of {host} in the inventory"
    if promotion.server["managed_by"] == "cluster":
        yield f"sso_topology is {STANDBY_TOPOLOGY}, but {host} says that a cluster chooses the master: use the inventory that has set it up"
    if not promotion.needs_restart:
        return
    if promotion.is_left_out:
        yield f"{host} must first become a standby, and --limit leaves it out: run this without --limit"
    standbys = [promotion.hostvars.get(name, {}) for name in candidate_hosts(promotion.groups, promotion.topology)]
    names_sealing = any(name in promotion.variables for name in ("sso_sealing_provider", "sso_sealing_with_key"))
    if standbys and all(map(_seals_with_device, standbys)) and not names_sealing:
        yield (
            f"all standbys seal the keyring with a TPM2 or a token, and the inventory does not say how {host} seals it: move it into group"
            " sso_standbys, or set its sealing. To accept a key that may be on its disk, add -e sso_sealing_with_key=auto"
        )


def _seals_with_device(variables: t.Mapping[str, t.Any]) -> bool:
    return variables.get("sso_sealing_provider") == "pkcs11" or "tpm2" in variables.get("sso_sealing_with_key", "")


def _secret_restore_errors(promotion: PromotionPreflight) -> t.Iterator[str]:
    if promotion.needs_restore:
        yield from promotion.restore


def _unexpected_epoch_errors(promotion: PromotionPreflight) -> t.Iterator[str]:
    expected = None if promotion.expected_epoch in (None, "") else int(promotion.expected_epoch)
    epoch = promotion.environment.get("epoch", expected)
    if expected not in (None, epoch) and not promotion.is_already_master:
        yield (
            f"this promotion was for epoch {expected}, and the environment is at epoch {epoch}:"
            f" somebody has made another server the master meanwhile ({promotion.environment.get('master') or 'none'})"
        )


def _promotion_dry_run_errors(promotion: PromotionPreflight) -> t.Iterator[str]:
    dry_run = promotion.dry_run or {}
    if "problem" in dry_run:
        conditions = dry_run.get("conditions") or [dry_run["msg"]]
        if not promotion.info["database"]["reachable"]:  # _unreachable_database_errors says that
            conditions = [each for each in conditions if not each.startswith("the SSO database cannot be reached")]
        yield from (each for each in conditions if not (promotion.needs_restart and each == PLAIN_SERVER_CONDITION))


# The conditions for a host that answers, in the order of their messages.
PROMOTION_CHECKS = (
    _cluster_promotion_errors,
    _unreachable_database_errors,
    _forbidden_server_errors,
    _plain_server_errors,
    _secret_restore_errors,
    _unexpected_epoch_errors,
    _promotion_dry_run_errors,
)
