"""Creates the objects that carry out the requests, and connects them with the routes of the API."""

from __future__ import annotations

import os
from collections.abc import Callable, Sequence
from typing import NamedTuple

from ssod.runtime import journal
from ssod.runtime.metrics import Metrics
from ssod.service.applications import Applications
from ssod.service.authority import Authority
from ssod.service.certificates import Certificates
from ssod.service.configuration import Configurations
from ssod.service.credentials import Credentials
from ssod.service.encryption import Encryption
from ssod.service.feed import Feed
from ssod.service.fitness import Fitness
from ssod.service.followers import Followers
from ssod.service.looks import Looks
from ssod.service.mappings import Mappings
from ssod.service.mastership import MastershipService
from ssod.service.membership import Membership
from ssod.service.offload import Offload
from ssod.service.page import Page
from ssod.service.pauses import Pauses
from ssod.service.ports import Audit
from ssod.service.repair import Repair
from ssod.service.roles import Roles
from ssod.service.rotation import ReEncryption, Rotation
from ssod.service.secret import Secret
from ssod.service.serving import Serving
from ssod.service.sso import Sso
from ssod.service.store_export import StoreExport
from ssod.service.store_import import StoreImport
from ssod.service.takeovers import Takeovers
from ssod.service.tally import Tally
from ssod.service.tickets import Tickets
from ssod.service.units import UnitCredentials
from ssod.storage.applications import ApplicationRepository
from ssod.storage.certificates import CertificateRepository
from ssod.storage.mappings import MappingRepository
from ssod.storage.repair import RepairRepository
from ssod.storage.repository import Database, EnvironmentRepository, ServerRepository
from ssod.storage.rotation import RotationRepository
from ssod.storage.standing import StandingRepository
from ssod.storage.store_pages import StorePages
from ssod.storage.takeovers import TakeoverRepository
from ssod.storage.tickets import TicketRepository
from ssod.storage.units import UnitCredentialRepository
from ssod.storage.whole_store import StoreRepository
from ssod.transport.app import Route
from ssod.transport.routes import (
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
from ssod.transport.tls import Identity


class Held(NamedTuple):
    """The parts of ssod that all use cases share. `disk` runs calls that use the disk. service/fitness.py uses `host_checks`."""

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
    mastership = MastershipService(node, membership, environment, authority, audit, offload, fitness, journal.warning)
    looks = Looks(node, encryption, membership.peers, lambda: membership.enrolled)
    over = TakeoverRepository(database)
    repair = Repair(membership, mastership, RepairRepository(database), authority, audit, offload, chance)
    takeovers = Takeovers(
        node, mastership, fitness, Serving(membership, fitness), over, audit, offload, journal.info, journal.warning
    )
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
