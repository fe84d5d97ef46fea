"""The collaborators that the services and routes of one server share."""

from collections.abc import Callable
from dataclasses import dataclass

from ssod.access.authorizer import Authorizer, Permit
from ssod.access.policy_cache import PolicyCache
from ssod.access.revocation_list import RevocationList
from ssod.common.change_feed import ChangeFeed
from ssod.common.executor import BlockingExecutor
from ssod.common.ports import AuditLogStatus, CopyReader
from ssod.core.crypto.keyring import RandomBytesSource
from ssod.core.history import Author
from ssod.db.database import Database
from ssod.db.records import Application
from ssod.node.ha.services import HaServices
from ssod.node.ssod_certificates import SsodCertificates
from ssod.node.state import Node


@dataclass(frozen=True, kw_only=True)
class ServiceContext:
    """`executor` runs calls that use the database, and `disk_executor` those that use this host's disk."""

    node: Node
    ha: HaServices
    database: Database
    authorizer: Authorizer
    policy: PolicyCache
    revocation_list: RevocationList
    ssod_certificates: SsodCertificates
    audit: AuditLogStatus
    feed: ChangeFeed
    copy: CopyReader
    executor: BlockingExecutor
    disk_executor: BlockingExecutor
    random: RandomBytesSource
    info: Callable[[str], None]
    warn: Callable[[str], None]


class ServiceBase:
    """The base of services and route classes. It has the parts of the context that most of them use."""

    def __init__(self, context: ServiceContext) -> None:
        self._node = context.node
        self._node_sync = context.ha.node_sync
        self._authorizer = context.authorizer
        self._policy = context.policy
        self._revocation_list = context.revocation_list
        self._executor = context.executor
        self._random = context.random

    def _author(self, permit: Permit) -> Author:
        return Author(permit.caller.name, self._node.state.server)

    def _require_keyring_for_history(self, application: Application) -> None:
        """Call this before values are deleted. Raises NoKeyring if the history could not keep them."""
        environment = self._node.view.last_known
        if application.history.versions and environment is not None and environment.current_key_id is not None:
            self._node.keyring_for_decryption()
