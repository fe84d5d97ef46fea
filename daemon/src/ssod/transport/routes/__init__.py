"""The routes. Each handler reads the body, calls one use case, and formats the answer. It makes no decision."""

from ssod.transport.routes.audit import AuditRoutes
from ssod.transport.routes.certificates import CertificateRoutes
from ssod.transport.routes.data import DataRoutes
from ssod.transport.routes.description import DescriptionRoutes
from ssod.transport.routes.looks import LookRoutes
from ssod.transport.routes.mappings import MappingRoutes
from ssod.transport.routes.master import MasterRoutes
from ssod.transport.routes.openbao_kv import OpenBaoKvRoutes
from ssod.transport.routes.openbao_system import OpenBaoSystemRoutes
from ssod.transport.routes.openbao_transit import OpenBaoTransitRoutes
from ssod.transport.routes.page import PageRoutes
from ssod.transport.routes.roles import RoleRoutes
from ssod.transport.routes.rollback import RollbackRoutes
from ssod.transport.routes.rotation import RotationRoutes
from ssod.transport.routes.secret import SecretRoutes
from ssod.transport.routes.status import StatusRoutes
from ssod.transport.routes.store import StoreRoutes
from ssod.transport.routes.takeovers import TakeoverRoutes
from ssod.transport.routes.units import UnitRoutes
from ssod.transport.routes.watch import WatchRoutes

__all__ = [
    "AuditRoutes",
    "CertificateRoutes",
    "DataRoutes",
    "DescriptionRoutes",
    "LookRoutes",
    "MappingRoutes",
    "MasterRoutes",
    "OpenBaoKvRoutes",
    "OpenBaoSystemRoutes",
    "OpenBaoTransitRoutes",
    "PageRoutes",
    "RoleRoutes",
    "RollbackRoutes",
    "RotationRoutes",
    "SecretRoutes",
    "StatusRoutes",
    "StoreRoutes",
    "TakeoverRoutes",
    "UnitRoutes",
    "WatchRoutes",
]
