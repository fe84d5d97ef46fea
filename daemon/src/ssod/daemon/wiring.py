"""Creates the services of a server."""

from collections.abc import Callable, Sequence
from functools import partial

from ssod.access.repository import AccessRepository
from ssod.access.revocation_repository import CertificateRepository
from ssod.access.roles import RoleService
from ssod.access.sso_switch import SsoSwitch
from ssod.applications.config_reader import ConfigReader
from ssod.applications.config_repository import ConfigRepository
from ssod.applications.config_writer import ConfigWriter
from ssod.applications.encryption import EncryptionService
from ssod.applications.repository import ApplicationRepository
from ssod.applications.service import ApplicationService
from ssod.config import Config
from ssod.db.environment import EnvironmentRepository
from ssod.db.mastership import MastershipRepository
from ssod.expiring.repository import DueRepository
from ssod.expiring.service import ExpiringService
from ssod.export.export_repository import ExportRepository
from ssod.export.exporter import StoreExporter
from ssod.export.import_repository import ImportRepository
from ssod.export.importer import StoreImporter
from ssod.failover.auto_takeover import AutoTakeover
from ssod.failover.eligibility import MasterEligibilityChecker
from ssod.failover.keyring_service import KeyringService
from ssod.failover.master_check import MasterSelfCheck
from ssod.failover.mastership import MastershipService
from ssod.failover.pauses import TakeoverService
from ssod.failover.repair import RepairService
from ssod.failover.repair_repository import RepairRepository
from ssod.failover.repository import TakeoverRepository
from ssod.history.application_rollback import ApplicationRollback
from ssod.history.expiry import ExpiryRepository, HistoryExpiry
from ssod.history.future_times import FutureTimes, FutureTimesRepository
from ssod.history.repository import HistoryRepository
from ssod.history.restore_repository import RestoreRepository
from ssod.history.restorer import Restorer
from ssod.history.service import HistoryService
from ssod.local_copy.copy import LocalCopy
from ssod.local_copy.follower import CopyFollower
from ssod.local_copy.lending import KeyringLender
from ssod.local_copy.offline import OfflineService
from ssod.local_copy.peer_changes import PeerChanges
from ssod.local_copy.row_confirmer import RowConfirmer
from ssod.local_copy.source import CopySource
from ssod.local_copy.status import describe_local_copy
from ssod.mappings.credentials import CredentialService
from ssod.mappings.repository import MappingRepository
from ssod.mappings.service import MappingService
from ssod.mappings.ticket_repository import TicketRepository
from ssod.mappings.tickets import TicketService
from ssod.node.context import ServiceContext
from ssod.pending.copies import CopyCheck
from ssod.pending.service import PendingService
from ssod.rights.adoption import AdoptionService
from ssod.rights.monitor import RightsMonitor
from ssod.rights.repository import RightsRepository
from ssod.rotation.progress import ReEncryptionCounter
from ssod.rotation.repository import RotationRepository
from ssod.rotation.service import ReEncryptor, RotationService
from ssod.secret.repository import SecretRepository
from ssod.secret.service import SecretService
from ssod.servers.revocations import RevocationService
from ssod.snapshots.receiver import create_receiver
from ssod.snapshots.service import SnapshotService
from ssod.status.metrics import Metrics
from ssod.status.peer_status import PeerStatusCollector
from ssod.unit_credentials.repository import UnitCredentialRepository
from ssod.unit_credentials.service import UnitCredentialService
from ssod.write_back.repository import WriteBackRepository
from ssod.write_back.service import WriteBackService


class Services:
    """`host_checks` return a problem of this host, or None. `certificate_expires` returns seconds since 1970."""

    def __init__(
        self,
        context: ServiceContext,
        copy: LocalCopy,
        config: Config,
        re_encryptor: ReEncryptor,
        host_checks: Sequence[Callable[[], str | None]],
        certificate_expires: Callable[[], float],
    ) -> None:
        database = context.database
        access, environment = AccessRepository(database), EnvironmentRepository(database)
        applications, mappings = ApplicationRepository(database), MappingRepository(database)
        rotation, takeovers = RotationRepository(database), TakeoverRepository(database)

        self.re_encryption_counter = ReEncryptionCounter(context, rotation)
        self.snapshots = SnapshotService(context, config, self.re_encryption_counter)
        self.snapshot_receiver = create_receiver(config, context.warn)
        self.describe_copy = partial(describe_local_copy, context.node, copy)
        self.expiring = ExpiringService(context, DueRepository(database))
        self.metrics = Metrics(
            context.node,
            certificate_expires,
            self.re_encryption_counter,
            self.snapshots.monitor,
            self.describe_copy,
            lambda: self.expiring.counts,
        )
        self.roles = RoleService(access, context.authorizer, context.policy, context.executor)
        self.sso = SsoSwitch(access, context.authorizer, context.policy, context.executor, context.node.clock)
        rights = RightsRepository(database)
        self.rights_monitor, self.adoption = RightsMonitor(context, rights), AdoptionService(context, rights)
        self.revocations = RevocationService(context, CertificateRepository(database))

        self.encryption = EncryptionService(context, self.metrics.count_crypto_operations)
        self.applications = ApplicationService(context, applications)
        configs, grants = ConfigRepository(database), UnitCredentialRepository(database)
        self.configs = ConfigReader(context, configs)
        self.config_writer = ConfigWriter(context, configs, self.configs, self.encryption)
        self.unit_credentials = UnitCredentialService(context, grants, self.configs)
        self.mappings = MappingService(context, mappings, self.encryption)
        self.credentials = CredentialService(context, mappings)
        self.tickets = TicketService(context, TicketRepository(database), self.credentials)
        restores = RestoreRepository(database)
        restorer = Restorer(context, restores, self.encryption)
        self.history = HistoryService(context, HistoryRepository(database), restorer)
        self.application_rollback = ApplicationRollback(context, restores, restorer, self.applications, grants)
        self.history_expiry = HistoryExpiry(context, ExpiryRepository(database))
        self.future_times = FutureTimes(context, FutureTimesRepository(database))
        self.exporter = StoreExporter(context, ExportRepository(database), environment)
        self.importer = StoreImporter(context, ImportRepository(database), self.encryption)

        self.copy_follower = CopyFollower(context, copy, CopySource(database))
        self.peer_changes = PeerChanges(context, copy, self.copy_follower)
        self.offline, self.lender = OfflineService(context, copy, self.peer_changes), KeyringLender(context, copy)
        self.row_confirmer = RowConfirmer(context, copy)
        self.pending = PendingService(context, self.encryption, CopyCheck(context, self.row_confirmer, self.snapshots.monitor))
        self.write_back = WriteBackService(context, self.copy_follower, WriteBackRepository(database))

        self.secret = SecretService(context, environment, SecretRepository(database))
        self.rotation = RotationService(context, environment, rotation, self.re_encryption_counter, re_encryptor, self.write_back)

        self.eligibility = MasterEligibilityChecker(context, host_checks)
        self.mastership = MastershipService(context, MastershipRepository(database), self.eligibility)
        self.keyrings = KeyringService(context, self.mastership)
        self.repair = RepairService(
            context, self.mastership, RepairRepository(database), rights, self.write_back, self.snapshots.accept_restore
        )
        self_check = MasterSelfCheck(context, self.eligibility)
        self.auto_takeover = AutoTakeover(context, self.mastership, self.eligibility, self_check, takeovers)
        self.pauses = TakeoverService(context, takeovers)
        self.peer_status = PeerStatusCollector(context, self.encryption)
