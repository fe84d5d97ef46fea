"""Collects the routes of all features."""

from collections.abc import Callable
from typing import NamedTuple

from ssod.access.routes import RoleRoutes
from ssod.api.handler import Route
from ssod.applications.config_routes import ConfigRoutes
from ssod.applications.encryption_routes import EncryptionRoutes
from ssod.applications.routes import ApplicationRoutes
from ssod.applications.watch_routes import WatchRoutes
from ssod.daemon.openapi_routes import OpenApiRoutes
from ssod.daemon.wiring import Services
from ssod.db.servers import ServerRepository
from ssod.expiring.routes import ExpiringRoutes
from ssod.export.routes import ExportRoutes
from ssod.failover.keyring_routes import PeerKeyringRoutes
from ssod.failover.repair_routes import RepairRoutes
from ssod.failover.routes import MasterRoutes
from ssod.failover.takeover_routes import TakeoverRoutes
from ssod.history.routes import HistoryRoutes
from ssod.local_copy.routes import LocalCopyRoutes
from ssod.mappings.routes import MappingRoutes
from ssod.node.context import ServiceContext
from ssod.openbao.kv import OpenBaoKvRoutes
from ssod.openbao.kv_metadata import OpenBaoKvMetadataRoutes
from ssod.openbao.kv_settings import OpenBaoKvSettingsRoutes
from ssod.openbao.kv_versions import OpenBaoKvVersionRoutes
from ssod.openbao.system import OpenBaoSystemRoutes
from ssod.openbao.transit import OpenBaoTransitRoutes
from ssod.pending.routes import PendingRoutes
from ssod.rights.routes import RightsRoutes
from ssod.rotation.routes import RotationRoutes
from ssod.secret.routes import SecretRoutes
from ssod.servers.revocation_routes import RevocationRoutes
from ssod.servers.routes import ServerRoutes
from ssod.snapshots.routes import SnapshotRoutes
from ssod.status.audit_routes import AuditRoutes
from ssod.status.page import StatusPage
from ssod.status.page_routes import StatusPageRoutes
from ssod.status.peer_routes import PeerStatusRoutes
from ssod.status.reporter import StatusReporter
from ssod.status.routes import StatusRoutes
from ssod.system.tls import TlsIdentity
from ssod.unit_credentials.routes import UnitCredentialRoutes


class RouteTables(NamedTuple):
    """`api` includes `page`, the routes of the status page, which ssod can also serve on a loopback address."""

    api: list[Route]
    page: list[Route]
    openbao: list[Route]


def create_routes(context: ServiceContext, services: Services, identity: Callable[[], TlsIdentity]) -> RouteTables:
    """`identity` returns this server's present certificate."""
    reporter = StatusReporter(
        context,
        services.eligibility,
        services.pauses,
        identity,
        services.auto_takeover.refresh_state,
        services.rights_monitor,
        services.snapshots.monitor,
        services.snapshots.find_newest,
        services.describe_copy,
        services.pending.find_forgotten,
    )
    page = StatusPageRoutes(context, StatusPage(context), reporter, services.pauses).routes()
    api = [
        *StatusRoutes(context, reporter, services.encryption, services.eligibility, services.metrics).routes(),
        *page,
        *EncryptionRoutes(context, services.encryption).routes(),
        *ApplicationRoutes(services.applications).routes(),
        *ConfigRoutes(context, services.configs, services.config_writer, services.history.find_former_values).routes(),
        *PendingRoutes(services.pending).routes(),
        *ExpiringRoutes(services.expiring).routes(),
        *RoleRoutes(services.roles, services.sso).routes(),
        *RightsRoutes(services.adoption).routes(),
        *UnitCredentialRoutes(services.unit_credentials).routes(),
        *MappingRoutes(services.mappings, services.credentials, services.tickets, services.history.find_former_values).routes(),
        *HistoryRoutes(services.history, services.application_rollback).routes(),
        *WatchRoutes(context).routes(),
        *ExportRoutes(services.exporter, services.importer).routes(),
        *SecretRoutes(context, services.secret).routes(),
        *RotationRoutes(services.rotation).routes(),
        *SnapshotRoutes(context, services.snapshots, services.snapshot_receiver).routes(),
        *AuditRoutes(context).routes(),
        *RevocationRoutes(services.revocations).routes(),
        *MasterRoutes(context, services.mastership, services.repair).routes(),
        *ServerRoutes(context, ServerRepository(context.database)).routes(),
        *PeerKeyringRoutes(context, services.keyrings).routes(),
        *RepairRoutes(context, services.repair).routes(),
        *LocalCopyRoutes(context, services.lender, services.copy_follower, services.peer_changes, services.row_confirmer).routes(),
        *PeerStatusRoutes(context, services.peer_status).routes(),
        *TakeoverRoutes(services.pauses).routes(),
    ]
    openbao = [
        *OpenBaoSystemRoutes(context).routes(),
        *OpenBaoKvRoutes(services.configs, services.config_writer, services.history).routes(),
        *OpenBaoKvMetadataRoutes(services.applications, services.configs, services.history).routes(),
        *OpenBaoKvSettingsRoutes(context).routes(),
        *OpenBaoKvVersionRoutes(services.config_writer, services.history).routes(),
        *OpenBaoTransitRoutes(context, services.encryption).routes(),
    ]
    return RouteTables(api=[*api, *OpenApiRoutes([*api, *openbao]).routes()], page=page, openbao=openbao)
