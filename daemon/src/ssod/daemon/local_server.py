"""Creates this server from its configuration: its state, its context and its services."""

import os
from collections.abc import Callable
from functools import partial
from pathlib import Path

from ssod.access.authorizer import Authorizer
from ssod.access.policy_cache import PolicyCache
from ssod.access.repository import AccessRepository
from ssod.access.revocation_list import RevocationList
from ssod.access.revocation_repository import CertificateRepository
from ssod.common.change_feed import ChangeFeed
from ssod.common.executor import BlockingExecutor
from ssod.config import Config, MasterConfig, ServerConfig
from ssod.core.ha.events import LogMessage
from ssod.core.ha.state import ServerHaState
from ssod.core.ha.takeover import PromotionPolicy
from ssod.daemon.resources import DaemonResources
from ssod.daemon.wiring import Services
from ssod.db.ledger_file import LEDGER_FILE, SEALED_KEYRING_FILE
from ssod.local_copy.copy import LocalCopy
from ssod.node.clock_monitor import ClockMonitor
from ssod.node.context import ServiceContext
from ssod.node.ha.services import HaDependencies, HaServices
from ssod.node.keyring_store import KeyringStore, create_keyring_store
from ssod.node.ledger_store import LedgerStore
from ssod.node.mandate import ClusterMandateFile
from ssod.node.own_certificate import OwnCertificate
from ssod.node.peer_client import PeerClient
from ssod.node.refusal_store import RefusalStore
from ssod.node.renewal_watch import RenewalRepository, RenewalWatch
from ssod.node.settings import NodeSettings
from ssod.node.ssod_certificates import SsodCertificates
from ssod.node.state import Node
from ssod.rotation.worker_client import ReEncryptionWorkerClient
from ssod.seal.keys import SealingKey
from ssod.seal.provider import load_sealing_keys
from ssod.seal.sealed_file import SealedCopy
from ssod.system import log
from ssod.system.clock import SystemClock


class LocalServer:
    def __init__(self, config: Config, resources: DaemonResources, on_revocations_changed: Callable[[], None]) -> None:
        database, audit, disk, clock = resources.database, resources.audit, resources.disk_executor, SystemClock()
        revocation_list = RevocationList(on_revocations_changed)
        policy = PolicyCache(AccessRepository(database), resources.database_executor, config.grants, revocation_list)
        state = ServerHaState(config.server.name, config.master.refresh_interval, since=clock.now())
        node = Node(state, create_node_settings(config.server, config.master), clock, _log_message, audit, policy.is_loaded)
        certificate = self.certificate = OwnCertificate(node, config.tls, CertificateRepository(database), disk)
        self.renewal_watch = RenewalWatch(
            node, config.tls.certificate, RenewalRepository(database), disk, resources.database_executor
        )
        ssod_certificates = SsodCertificates(node, disk)
        ssod_certificates.configure(config.tls.server_keys, certificate.loaded.server_keys)
        self.peers = PeerClient(
            lambda: certificate.loaded.client,
            revocation_list.reject_revoked_certificate,
            certificate.problem_as_tls_client,
            ssod_certificates.require,
        )
        ports = HaDependencies(database, resources.sync_executor, self.peers, audit, certificate.record_in_database, log.warning)
        ledger = Path(config.server.state_directory) / LEDGER_FILE
        ledger_store = LedgerStore(node, ledger, disk, log.warning, revocation_list.set_ledger_revocations)
        self.clock_monitor = ClockMonitor(node, Path(config.server.state_directory) / "clock.json", disk, log.warning)
        directory, is_remote = Path(config.server.state_directory), database.dialect_name == "postgresql"
        self.refusals = RefusalStore(node, database, directory, disk, log.warning)
        self.copy = LocalCopy(node, directory, config.offline.max_age, resources.copy_executor, log.warning, is_remote=is_remote)
        policy.use_copy(self.copy)
        self.context = ServiceContext(
            node=node,
            ha=HaServices(node, ports, _create_keyring_store(config, node, disk), ledger_store),
            database=database,
            authorizer=Authorizer(policy, audit),
            policy=policy,
            revocation_list=revocation_list,
            ssod_certificates=ssod_certificates,
            audit=audit,
            feed=ChangeFeed(lambda: os.urandom(8).hex()),
            copy=self.copy,
            executor=resources.database_executor,
            disk_executor=disk,
            random=os.urandom,
            info=log.info,
            warn=log.warning,
        )
        worker = ReEncryptionWorkerClient(config.database.url, config.database.password_file)
        host_checks = [certificate.problem_as_tls_server, lambda: ssod_certificates.own_problem(certificate.identity)]
        self.services = Services(self.context, self.copy, config, worker, host_checks, certificate.expires_timestamp)


def create_node_settings(server: ServerConfig, master: MasterConfig) -> NodeSettings:
    return NodeSettings(
        ClusterMandateFile(master.mandate_file if master.managed_by == "cluster" else None),
        server.may_become_master,
        master.encrypt_while_detached == "allow",
        PromotionPolicy(master.promotion == "automatic", master.takeover_after, master.takeover_rank),
        server.development,
    )


def _load_sealing_keys(config: Config) -> list[SealingKey]:
    sealing, directory, credentials = config.sealing, Path(config.server.state_directory), os.environ.get("CREDENTIALS_DIRECTORY")
    return load_sealing_keys(sealing.provider, sealing.credential, Path(sealing.token), directory, credentials, os.urandom)


def open_sealed_copy(config: Config) -> SealedCopy:
    """Blocks. Raises ConfigurationRefused, OSError."""
    return SealedCopy(Path(config.server.state_directory) / SEALED_KEYRING_FILE, _load_sealing_keys(config))


def _create_keyring_store(config: Config, node: Node, disk: BlockingExecutor) -> KeyringStore:
    path, load_keys = Path(config.server.state_directory) / SEALED_KEYRING_FILE, partial(_load_sealing_keys, config)
    return create_keyring_store(node, disk, log.warning, path, load_keys, config.sealing.cache_max_age)


def _log_message(message: LogMessage) -> None:
    (log.warning if message.is_warning else log.info)(message.text)
