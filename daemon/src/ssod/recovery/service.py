"""Checks that a restored database and a backup of the master secret belong together, and prepares the database for other servers.
This needs no running ssod.
"""

from collections.abc import Mapping
from datetime import datetime

from ssod.core.access import check_principal, reject_joined_principals
from ssod.core.crypto.keyring import Keyring, RandomBytesSource
from ssod.db.records import Environment
from ssod.errors import (
    BackupDamaged,
    BackupOfAnotherEnvironment,
    BackupTooOld,
    InvalidValue,
    NoMasterSecret,
    Rejected,
    RestoreRefused,
)
from ssod.node.keyring_store import with_database_current_key
from ssod.recovery.repository import RecoveryRepository, RestoredDatabaseTakeover
from ssod.rotation.batch import to_envelope_place
from ssod.rotation.repository import ValuePlace
from ssod.schemas.recovery import ApplicationDecryptionReport, VerificationReport

MAX_DAMAGED_VALUES_LISTED = 20


def verify_dump_against_backup(repository: RecoveryRepository, revision: str, keyring: Keyring, sample: int) -> VerificationReport:
    """Decrypt every canary (a known text for each master secret). Also decrypt up to `sample` values of each application for each
    master secret, and as many old versions.

    Raises BackupDamaged if a value cannot be decrypted. Raises NoMasterSecret, BackupOfAnotherEnvironment or BackupTooOld if the
    database and the backup do not belong together.
    """
    environment = repository.read_environment()
    groups = repository.count_values_by_app_and_key()
    matching = _fit_keyring_to_database(environment, keyring, {group.key_id for group in groups})
    opened: dict[str, int] = {}
    damaged: list[ValuePlace] = []
    for group in groups:
        for value in repository.sample_values(group, sample):
            try:
                matching.decrypt(to_envelope_place(value.place), value.envelope)
            except Rejected:
                damaged.append(value.place)
            else:
                opened[group.application] = opened.get(group.application, 0) + 1
    if damaged:
        raise BackupDamaged(
            f"the database holds values that do not open under the key that they name: {len(damaged)} of the sample",
            next_step="take another dump of the database; ssod names such values when it is asked for them",
            conditions=["/".join(place) for place in damaged[:MAX_DAMAGED_VALUES_LISTED]],
        )
    counts: dict[str, int] = dict.fromkeys(repository.list_application_names(), 0)
    for group in groups:
        counts[group.application] = counts.get(group.application, 0) + group.values
    content = repository.describe_content()
    return VerificationReport(
        environment.id,
        max(environment.epoch, keyring.epoch),
        revision,
        matching.current.id.hex(),
        sorted(key.key_id.hex() for key in environment.keys),
        sorted(key.hex() for key in keyring.keys),
        len(environment.keys),
        sum(counts.values()),
        sum(opened.values()),
        [ApplicationDecryptionReport(name, count, opened.get(name, 0)) for name, count in sorted(counts.items())],
        len(content.servers),
        repository.list_principals(),
        repository.check_old_versions(matching, sample),
        content,
        repository.is_unsigned(),
    )


def _fit_keyring_to_database(environment: Environment, keyring: Keyring, used_key_ids: set[bytes]) -> Keyring:
    """Return the keyring, with the database's current secret as its current one. Raises BackupTooOld if a secret is missing."""
    if environment.current_key_id is None:
        raise NoMasterSecret("the database belongs to an environment without a master secret", next_step="take another dump")
    if keyring.environment != environment.id:
        raise BackupOfAnotherEnvironment(
            f"the two do not belong together: the backup is of environment {keyring.environment}, the database of {environment.id}",
            next_step="the .about.json beside a backup names its environment, and manifest.json that of a pair",
        )
    missing = [
        f"values are sealed under key id {key.hex()}, which is not in the backup"
        for key in sorted(used_key_ids - keyring.keys.keys())
    ]
    matching = with_database_current_key(keyring, environment)
    failed = missing + keyring.failed_canaries(environment.canaries)
    if failed or matching.current.id != environment.current_key_id:
        raise BackupTooOld(
            "the backup lacks a key that the database needs",
            next_step="take a backup of the master secret that is newer than this database",
            conditions=failed or ["the database's current key is not in the backup"],
        )
    return matching


def require_signed_data(repository: RecoveryRepository) -> None:
    """Raises RestoreRefused if new servers would reject all rows."""
    if repository.is_unsigned():
        raise RestoreRefused(
            "most rows of this database are not signed, so the servers would reject them",
            next_step="if the old servers signed their rows, somebody has removed the signatures: use an older copy."
            " If you trust this one, add --adopt-rights",
        )


def take_over_restored_database(
    repository: RecoveryRepository, keyring: Keyring, renamed: Mapping[str, str], random: RandomBytesSource, now: datetime
) -> RestoredDatabaseTakeover:
    """Prepare the database for use by other servers. Raises InvalidValue, RestoreRefused, and the errors of
    `verify_dump_against_backup`.
    """
    reject_joined_principals(renamed.values())
    for before, after in renamed.items():
        check_principal(before)
        if check_principal(after).partition(":")[0] != before.partition(":")[0]:
            raise InvalidValue(
                f"{before} cannot become {after}",
                next_step="keep the kind of the principal: rename a group to a group, a user to a user",
            )
    environment = repository.read_environment()
    matching = _fit_keyring_to_database(environment, keyring, {group.key_id for group in repository.count_values_by_app_and_key()})

    def reseal(before: ValuePlace, after: ValuePlace, envelope: bytes) -> bytes:
        try:
            return matching.encrypt(to_envelope_place(after), matching.decrypt(to_envelope_place(before), envelope), random)
        except Rejected:
            raise RestoreRefused(
                f"the value {'/'.join(before)} does not open, and cannot be sealed for {after.owner}",
                next_step="do not rename this principal",
            ) from None

    return repository.reset_for_new_servers(matching, renamed, reseal, now)
