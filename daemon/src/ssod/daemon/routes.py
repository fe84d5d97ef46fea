"""The routes. Each handler reads the body, calls one use case, and formats the answer. It makes no decision."""

from ssod.access.routes import RoleRoutes
from ssod.applications.routes import ApplicationRoutes
from ssod.applications.watch_routes import WatchRoutes
from ssod.daemon.openapi_routes import OpenApiRoutes
from ssod.export.routes import ExportRoutes
from ssod.failover.rollback_routes import RollbackRoutes
from ssod.failover.routes import MasterRoutes
from ssod.failover.takeover_routes import TakeoverRoutes
from ssod.mappings.routes import MappingRoutes
from ssod.openbao.kv import OpenBaoKvRoutes
from ssod.openbao.system import OpenBaoSystemRoutes
from ssod.openbao.transit import OpenBaoTransitRoutes
from ssod.rotation.routes import RotationRoutes
from ssod.secret.routes import SecretRoutes
from ssod.servers.revocation_routes import RevocationRoutes
from ssod.status.audit_routes import AuditRoutes
from ssod.status.page_routes import PageRoutes
from ssod.status.peer_routes import PeerStatusRoutes
from ssod.status.routes import StatusRoutes
from ssod.unit_credentials.routes import UnitCredentialRoutes

__all__ = [
    "ApplicationRoutes",
    "AuditRoutes",
    "ExportRoutes",
    "MappingRoutes",
    "MasterRoutes",
    "OpenApiRoutes",
    "OpenBaoKvRoutes",
    "OpenBaoSystemRoutes",
    "OpenBaoTransitRoutes",
    "PageRoutes",
    "PeerStatusRoutes",
    "RevocationRoutes",
    "RoleRoutes",
    "RollbackRoutes",
    "RotationRoutes",
    "SecretRoutes",
    "StatusRoutes",
    "TakeoverRoutes",
    "UnitCredentialRoutes",
    "WatchRoutes",
]
