"""Decrypts a sample of the old versions in a restored database. No old version makes the check fail: programs do not need them."""

from sqlalchemy import Connection, func, select

from ssod.core.crypto.keyring import Keyring
from ssod.core.crypto.old_version import VersionContent, old_version_place, open_old_version
from ssod.db import schema as t
from ssod.db.environment import read_environment
from ssod.db.ledger import read_ledger
from ssod.db.signing.connection import SigningConnection
from ssod.errors import Rejected
from ssod.rotation.old_versions import OldVersionKey, count_old_versions
from ssod.schemas.recovery import OldVersionReport

_OLD = t.old_version.c


def keyring_for_old_versions(connection: SigningConnection, keyring: Keyring) -> Keyring:
    """A backup may have a secret that the database has pruned. It may be stolen, so a version under it could be forged."""
    environment = read_environment(connection)
    pruned = read_ledger(connection, environment).ledger.pruned_key_ids
    return keyring.without_secrets(pruned | (keyring.keys.keys() - environment.canaries.keys()))


def decrypt_old_version(connection: Connection, keyring: Keyring, key: OldVersionKey) -> VersionContent | None:
    """None if the version is unreadable."""
    envelope = connection.scalar(select(_OLD.envelope).filter_by(**key._asdict()))
    try:
        return None if envelope is None else open_old_version(keyring, old_version_place(*key), envelope)
    except Rejected:
        return None


def check_old_versions(connection: SigningConnection, keyring: Keyring, sample: int) -> OldVersionReport:
    """Decrypt up to `sample` random versions of each application for each secret. Read one at a time, because each may be large."""
    keyring = keyring_for_old_versions(connection, keyring)
    stored = connection.execute(select(func.count()).select_from(t.old_version)).scalar_one()
    readable = sum(count_old_versions(connection, list(keyring.keys)).values())
    rank = func.row_number().over(partition_by=(_OLD.application, _OLD.key_id), order_by=func.random()).label("rank")
    ranked = (
        select(*t.old_version.primary_key, rank).where(_OLD.key_id.in_(list(keyring.keys)), _OLD.envelope.is_not(None)).subquery()
    )
    keys = sorted(OldVersionKey(*row[:4]) for row in connection.execute(select(ranked).where(ranked.c.rank <= sample)))
    damaged = [key for key in keys if decrypt_old_version(connection, keyring, key) is None]
    return OldVersionReport(stored, len(keys) - len(damaged), stored - readable, len(damaged))
