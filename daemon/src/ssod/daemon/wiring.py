"""Creates the objects that carry out the requests, and connects them with the routes of the API."""

from __future__ import annotations

import os
from collections.abc import Callable, Sequence
from typing import NamedTuple

from ssod.access.authorizer import Authority
from ssod.access.repository import StandingRepository
from ssod.access.revocation_repository import CertificateRepository
from ssod.access.roles import Roles
from ssod.access.sso_switch import Sso
from ssod.api.app import Route
from ssod.applications.configs import Configurations
from ssod.applications.encryption import Encryption
from ssod.applications.repository import ApplicationRepository
from ssod.applications.service import Applications
from ssod.common.change_feed import Feed
from ssod.common.executor import Offload
from ssod.common.ports import Audit
from ssod.daemon.routes import (
    AuditRoutes,
    CertificateRoutes,
    DataRoutes,
    DescriptionRoutes,
    LookRoutes,
    MappingRoutes,
    MasterRoutes,
    OpenBaoKvRoutes,
    OpenBaoSystemRoutes,
    OpenBaoTransitRoutes,
    PageRoutes,
    RoleRoutes,
    RollbackRoutes,
    RotationRoutes,
    SecretRoutes,
    StatusRoutes,
    StoreRoutes,
    TakeoverRoutes,
    UnitRoutes,
    WatchRoutes,
)
from ssod.db.environment import Database, EnvironmentRepository, ServerRepository
from ssod.export.export_repository import StorePages
from ssod.export.exporter import StoreExport
from ssod.export.import_repository import StoreRepository
from ssod.export.importer import StoreImport
from ssod.failover.auto_takeover import Takeovers
from ssod.failover.eligibility import Fitness
from ssod.failover.master_check import Serving
from ssod.failover.mastership import MastershipService
from ssod.failover.pauses import Pauses
from ssod.failover.repository import TakeoverRepository
from ssod.failover.rollback_repair import Repair
from ssod.failover.rollback_repository import RepairRepository
from ssod.mappings.credentials import Credentials
from ssod.mappings.repository import MappingRepository
from ssod.mappings.service import Mappings
from ssod.mappings.ticket_repository import TicketRepository
from ssod.mappings.tickets import Tickets
from ssod.node.followers import Followers
from ssod.node.sync import Membership
from ssod.rotation.progress import Tally
from ssod.rotation.repository import RotationRepository
from ssod.rotation.service import ReEncryption, Rotation
from ssod.secret.service import Secret
from ssod.servers.revocations import Certificates
from ssod.status.metrics import Metrics
from ssod.status.page import Page
from ssod.status.peer_status import Looks
from ssod.system import log
from ssod.system.tls import Identity
from ssod.unit_credentials.repository import UnitCredentialRepository
from ssod.unit_credentials.service import UnitCredentials


class Held(NamedTuple):
    """The parts of ssod that all use cases share. `disk` runs calls that use the disk. failover/eligibility.py uses `host_checks`."""

    membership: Membership
    database: Database
    authority: Authority
    audit: Audit
    feed: Feed
    metrics: Metrics
    tally: Tally
    offload: Offload
    disk: Offload
    re_encryption: ReEncryption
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
    units: UnitCredentials
    takeovers: Takeovers
    followers: Followers


def use_cases(held: Held) -> UseCases:
    membership, database, authority, audit, feed, metrics, tally, offload, disk, re_encryption, identity, host_checks = held
    node, chance = membership.node, os.urandom
    environment, servers = EnvironmentRepository(database), ServerRepository(database)
    standing, stored = StandingRepository(database), MappingRepository(database)
    encryption = Encryption(node, authority, membership, audit, chance, metrics.count)
    repository = ApplicationRepository(database)
    applications = Applications(repository, authority, audit, offload)
    configurations = Configurations(node, repository, authority, encryption, audit, offload, chance, feed)
    units = UnitCredentials(node, UnitCredentialRepository(database), authority, configurations, audit, offload, feed)
    mappings = Mappings(node, stored, authority, encryption, audit, offload, chance)
    credentials = Credentials(node, stored, authority, audit, offload, feed)
    tickets = Tickets(node, TicketRepository(database), credentials, authority, audit, offload, chance)
    secret = Secret(node, membership, environment, authority, audit, offload, chance)
    roles = Roles(standing, authority, audit, offload)
    sso = Sso(standing, authority, audit, offload, node.clock)
    certificates = Certificates(membership, CertificateRepository(database), authority, audit, offload, chance)
    fitness = Fitness(node, membership, audit, disk, host_checks, lambda: database.read_only)
    mastership = MastershipService(node, membership, environment, authority, audit, offload, fitness, log.warning)
    looks = Looks(node, encryption, membership.peers, lambda: membership.enrolled)
    over = TakeoverRepository(database)
    repair = Repair(membership, mastership, RepairRepository(database), authority, audit, offload, chance)
    takeovers = Takeovers(node, mastership, fitness, Serving(membership, fitness), over, audit, offload, log.info, log.warning)
    rotation = Rotation(
        node, membership, environment, RotationRepository(database), authority, audit, offload, chance, tally, re_encryption
    )
    store = StoreRepository(database)
    export = StoreExport(StorePages(database), environment, authority, audit, offload)
    load = StoreImport(node, store, authority, encryption, audit, offload, chance)
    pauses = Pauses(node, over, authority, audit, offload)
    status = StatusRoutes(
        node, membership, encryption, fitness, audit, authority, database.kind, identity, metrics.render, takeovers.see, pauses
    )
    page = PageRoutes(node, Page(node, membership, authority, audit), status, pauses).routes()
    routes = [
        *status.routes(),
        *page,
        *DataRoutes(authority, encryption, applications, configurations, node, feed).routes(),
        *RoleRoutes(roles, sso).routes(),
        *UnitRoutes(units).routes(),
        *MappingRoutes(mappings, credentials, tickets).routes(),
        *WatchRoutes(authority, feed).routes(),
        *StoreRoutes(export, load).routes(),
        *SecretRoutes(node, secret).routes(),
        *RotationRoutes(rotation).routes(),
        *AuditRoutes(authority, audit).routes(),
        *CertificateRoutes(certificates).routes(),
        *MasterRoutes(node, membership, mastership, repair, servers, authority, audit, offload).routes(),
        *RollbackRoutes(repair, membership, authority).routes(),
        *LookRoutes(looks, membership, authority).routes(),
        *TakeoverRoutes(pauses).routes(),
    ]
    openbao = [
        *OpenBaoSystemRoutes(node, authority, audit).routes(),
        *OpenBaoKvRoutes(applications, configurations).routes(),
        *OpenBaoTransitRoutes(authority, encryption).routes(),
    ]
    described = DescriptionRoutes([*routes, *openbao]).routes()
    return UseCases([*routes, *described], page, openbao, units, takeovers, mastership.followers)
