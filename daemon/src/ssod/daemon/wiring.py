"""Creates the objects that carry out the requests, and connects them with the routes of the API."""

from __future__ import annotations

import os
from collections.abc import Callable, Sequence
from typing import NamedTuple

from ssod.access.authorizer import Authorizer
from ssod.access.repository import AccessRepository
from ssod.access.revocation_repository import CertificateRepository
from ssod.access.roles import RoleService
from ssod.access.sso_switch import SsoSwitch
from ssod.api.app import Route
from ssod.applications.configs import ConfigService
from ssod.applications.encryption import EncryptionService
from ssod.applications.repository import ApplicationRepository
from ssod.applications.service import ApplicationService
from ssod.common.change_feed import ChangeFeed
from ssod.common.executor import BlockingExecutor
from ssod.common.ports import Audit
from ssod.daemon.routes import (
    ApplicationRoutes,
    AuditRoutes,
    ExportRoutes,
    MappingRoutes,
    MasterRoutes,
    OpenApiRoutes,
    OpenBaoKvRoutes,
    OpenBaoSystemRoutes,
    OpenBaoTransitRoutes,
    PageRoutes,
    PeerStatusRoutes,
    RevocationRoutes,
    RoleRoutes,
    RollbackRoutes,
    RotationRoutes,
    SecretRoutes,
    StatusRoutes,
    TakeoverRoutes,
    UnitCredentialRoutes,
    WatchRoutes,
)
from ssod.db.environment import Database, EnvironmentRepository, ServerRepository
from ssod.export.export_repository import ExportRepository
from ssod.export.exporter import Exporter
from ssod.export.import_repository import ImportRepository
from ssod.export.importer import Importer
from ssod.failover.auto_takeover import AutoTakeover
from ssod.failover.eligibility import EligibilityChecker
from ssod.failover.master_check import MasterSelfCheck
from ssod.failover.mastership import MastershipService
from ssod.failover.pauses import PauseService
from ssod.failover.repository import TakeoverRepository
from ssod.failover.rollback_repair import RepairService
from ssod.failover.rollback_repository import RepairRepository
from ssod.mappings.credentials import CredentialService
from ssod.mappings.repository import MappingRepository
from ssod.mappings.service import MappingService
from ssod.mappings.ticket_repository import TicketRepository
from ssod.mappings.tickets import TicketService
from ssod.node.followers import Followers
from ssod.node.sync import NodeSync
from ssod.rotation.progress import ReEncryptionCounter
from ssod.rotation.repository import RotationRepository
from ssod.rotation.service import ReEncryptor, RotationService
from ssod.secret.service import SecretService
from ssod.servers.revocations import RevocationService
from ssod.status.metrics import Metrics
from ssod.status.page import StatusPage
from ssod.status.peer_status import PeerStatusCollector
from ssod.system import log
from ssod.system.tls import Identity
from ssod.unit_credentials.repository import UnitCredentialRepository
from ssod.unit_credentials.service import UnitCredentialService


class Held(NamedTuple):
    """The parts of ssod that all use cases share. `disk` runs calls that use the disk. failover/eligibility.py uses
    `host_checks`.
    """

    membership: NodeSync
    database: Database
    authority: Authorizer
    audit: Audit
    feed: ChangeFeed
    metrics: Metrics
    tally: ReEncryptionCounter
    offload: BlockingExecutor
    disk: BlockingExecutor
    re_encryption: ReEncryptor
    identity: Callable[[], Identity]
    host_checks: Sequence[Callable[[], str | None]]


class UseCases(NamedTuple):
    """`page` has the routes of the status page, which ssod can also serve on a loopback address. `openbao` has the routes of the
    OpenBao API.

    `units` gives credentials to systemd units. `takeovers` regularly checks whether the master is lost. `followers` are the servers
    that must know when this master stops.
    """

    routes: list[Route]
    page: list[Route]
    openbao: list[Route]
    units: UnitCredentialService
    takeovers: AutoTakeover
    followers: Followers


def use_cases(held: Held) -> UseCases:
    membership, database, authority, audit, feed, metrics, tally, offload, disk, re_encryption, identity, host_checks = held
    node, chance = membership.node, os.urandom
    environment, servers = EnvironmentRepository(database), ServerRepository(database)
    standing, stored = AccessRepository(database), MappingRepository(database)
    encryption = EncryptionService(node, authority, membership, audit, chance, metrics.count_values)
    repository = ApplicationRepository(database)
    applications = ApplicationService(repository, authority, audit, offload)
    configurations = ConfigService(node, repository, authority, encryption, audit, offload, chance, feed)
    units = UnitCredentialService(node, UnitCredentialRepository(database), authority, configurations, audit, offload, feed)
    mappings = MappingService(node, stored, authority, encryption, audit, offload, chance)
    credentials = CredentialService(node, stored, authority, audit, offload, feed)
    tickets = TicketService(node, TicketRepository(database), credentials, authority, audit, offload, chance)
    secret = SecretService(node, membership, environment, authority, audit, offload, chance)
    roles = RoleService(standing, authority, audit, offload)
    sso = SsoSwitch(standing, authority, audit, offload, node.clock)
    certificates = RevocationService(membership, CertificateRepository(database), authority, audit, offload, chance)
    fitness = EligibilityChecker(node, membership, audit, disk, host_checks, lambda: database.read_only)
    mastership = MastershipService(node, membership, environment, authority, audit, offload, fitness, log.warning)
    looks = PeerStatusCollector(node, encryption, membership.peers, lambda: membership.enrolled)
    over = TakeoverRepository(database)
    repair = RepairService(membership, mastership, RepairRepository(database), authority, audit, offload, chance)
    takeovers = AutoTakeover(
        node, mastership, fitness, MasterSelfCheck(membership, fitness), over, audit, offload, log.info, log.warning
    )
    rotation = RotationService(
        node, membership, environment, RotationRepository(database), authority, audit, offload, chance, tally, re_encryption
    )
    store = ImportRepository(database)
    export = Exporter(ExportRepository(database), environment, authority, audit, offload)
    load = Importer(node, store, authority, encryption, audit, offload, chance)
    pauses = PauseService(node, over, authority, audit, offload)
    status = StatusRoutes(
        node,
        membership,
        encryption,
        fitness,
        audit,
        authority,
        database.kind,
        identity,
        metrics.render,
        takeovers.refresh_state,
        pauses,
    )
    page = PageRoutes(node, StatusPage(node, membership, authority, audit), status, pauses).routes()
    routes = [
        *status.routes(),
        *page,
        *ApplicationRoutes(authority, encryption, applications, configurations, node, feed).routes(),
        *RoleRoutes(roles, sso).routes(),
        *UnitCredentialRoutes(units).routes(),
        *MappingRoutes(mappings, credentials, tickets).routes(),
        *WatchRoutes(authority, feed).routes(),
        *ExportRoutes(export, load).routes(),
        *SecretRoutes(node, secret).routes(),
        *RotationRoutes(rotation).routes(),
        *AuditRoutes(authority, audit).routes(),
        *RevocationRoutes(certificates).routes(),
        *MasterRoutes(node, membership, mastership, repair, servers, authority, audit, offload).routes(),
        *RollbackRoutes(repair, membership, authority).routes(),
        *PeerStatusRoutes(looks, membership, authority).routes(),
        *TakeoverRoutes(pauses).routes(),
    ]
    openbao = [
        *OpenBaoSystemRoutes(node, authority, audit).routes(),
        *OpenBaoKvRoutes(applications, configurations).routes(),
        *OpenBaoTransitRoutes(authority, encryption).routes(),
    ]
    described = OpenApiRoutes([*routes, *openbao]).routes()
    return UseCases([*routes, *described], page, openbao, units, takeovers, mastership.followers)
