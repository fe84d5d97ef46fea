"""Records in the SSO database which running ssod is the master. Each method that writes is one transaction."""

from typing import Any

from sqlalchemy import ColumnElement, Connection, String, and_, case, false, literal_column, null, or_, text, true, update

from ssod.core.ha.lease import DaemonInstance, MasterLeaseHolder
from ssod.db import schema as t
from ssod.db.changes import announce_changes
from ssod.db.clock import read_database_clock
from ssod.db.database import Repository
from ssod.db.environment import ENVIRONMENT_CHANGE, lock_and_read_environment, require_master_of_epoch
from ssod.errors import StaleEpoch

# The address from which this server connects to the database. NULL for a unix socket or a SQLite file.
_SQL_CLIENT_ADDRESS: dict[str, ColumnElement[Any]] = {
    "postgresql": literal_column("host(inet_client_addr())", String),
    "sqlite": null(),
}


def _lease_holder_columns(connection: Connection, instance: DaemonInstance, epoch: int, at: float | None) -> dict[str, Any]:
    return {"holder": instance.id, "holder_epoch": epoch, "held_at": at, "held_from": _SQL_CLIENT_ADDRESS[connection.dialect.name]}


def _sql_master_confirmed_at(epoch: int) -> ColumnElement[float | None]:
    """When the master of this epoch last confirmed its mastership, or became the master if it has not confirmed yet."""
    e = t.environment.c
    return case((e.confirmed_epoch == epoch, e.confirmed_at), (e.holder_epoch == epoch, e.held_at), else_=None)


def make_master(connection: Connection, instance: DaemonInstance | None, server: str, epoch: int) -> int:
    """Make `server` the master, and return the epoch. Before this call, lock and check the environment in the same transaction."""
    held = _lease_holder_columns(connection, instance or DaemonInstance(server), epoch, read_database_clock(connection))
    connection.execute(update(t.environment).values(master=server, epoch=epoch, **held))
    announce_changes(connection, ENVIRONMENT_CHANGE)
    return epoch


class MastershipRepository(Repository):
    @property
    def running_instance(self) -> DaemonInstance | None:
        return self._database.instance

    def confirm_mastership(self, server: str, epoch: int, over: MasterLeaseHolder | None = None) -> float | None:
        """Confirm that this running ssod is the master of `epoch`. Returns the time of the confirmation, by the database's clock.
        Returns None if it is not the master.

        `over` is an earlier run of ssod whose mastership this one takes over. If `over` has confirmed again in the meantime, it
        stays the master. This method uses only the table of the environment, so that locks on other tables cannot prevent a
        confirmation.
        """
        e = t.environment.c
        instance = self._database.instance or DaemonInstance(server)
        is_ours = and_(e.holder_epoch == epoch, e.holder.in_(sorted(instance.current_and_previous_ids)))
        if self._database.instance is None:
            is_free: ColumnElement[bool] = true()
        else:
            is_free = _sql_master_confirmed_at(epoch).is_not_distinct_from(over.confirmed_at) if over is not None else false()
        with self._database.regular_step("lease"), self._database.transaction() as connection:
            now = read_database_clock(connection)
            confirmed = {"confirmed_at": now, "confirmed_epoch": epoch, "held_at": None}
            update_own = update(t.environment).where(e.epoch == epoch, e.master == server)
            if connection.execute(update_own.where(is_ours, e.holder == instance.id).values(confirmed)).rowcount:
                return now
            taken = confirmed | _lease_holder_columns(connection, instance, epoch, None)
            return now if connection.execute(update_own.where(or_(is_ours, is_free)).values(taken)).rowcount else None

    def record_rival_master(self, server: str, epoch: int) -> None:
        """Record that this running ssod has the same server name as the master. The master then warns people."""
        instance = self._database.instance or DaemonInstance(server)
        with self._database.transaction() as connection:
            connection.execute(
                update(t.environment)
                .where(t.environment.c.epoch == epoch, t.environment.c.master == server)
                .values(
                    rival=instance.id,
                    rival_at=read_database_clock(connection),
                    rival_from=_SQL_CLIENT_ADDRESS[connection.dialect.name],
                )
            )

    def record_step_down(self, epoch: int, confirmation: float | None) -> None:
        """Record that the master of `epoch` has stopped acting, so that the next master need not wait."""
        with self._database.transaction() as connection:
            # Withdraw only this confirmation. This request may be late, and there may already be a newer one.
            connection.execute(
                update(t.environment)
                .where(t.environment.c.confirmed_epoch == epoch, t.environment.c.confirmed_at == confirmation)
                .values(
                    confirmed_at=None,
                    confirmed_epoch=None,
                )
            )

    def is_writable(self) -> bool:
        """Whether the database accepts changes. False if PostgreSQL is read-only, for example on a standby. If a SQLite file cannot
        be written, raises an error.
        """
        with self._database.transaction() as connection:
            if self._database.dialect_name != "postgresql":
                return True  # SQLite: the transaction has begun with the write lock
            return str(connection.execute(text("SHOW transaction_read_only")).scalar_one()) == "off"

    def activate_master(self, server: str, expected_epoch: int, expected_key_id: bytes | None, newest_epoch: int = 0) -> int:
        """Make `server` the master of a new epoch, and return that epoch. Raises StaleEpoch if another server was faster.

        The epoch and the current secret must still be the expected ones. The new epoch is also higher than `newest_epoch`, the
        highest epoch that the server has seen. So no epoch is used twice, even if somebody has restored an older copy of the
        database.
        """
        with self._database.transaction() as connection:
            environment = lock_and_read_environment(connection)
            if (environment.epoch, environment.current_key_id) != (expected_epoch, expected_key_id):
                raise StaleEpoch(expected_epoch, environment.epoch, environment.master)
            return make_master(connection, self._database.instance, server, max(environment.epoch, newest_epoch) + 1)

    def deactivate_master(self, server: str, epoch: int, *, acts: bool) -> int:
        """End the mastership of `server`, so that there is no master. Returns the new epoch.

        The next master must wait while the database has a recent confirmation of this mastership. If the server has already stopped
        acting as the master (`acts` is False), this method deletes the confirmation. If it still acts, the caller must stop it, and
        then call `record_step_down`, which deletes the confirmation.
        """
        with self._database.transaction() as connection:
            require_master_of_epoch(lock_and_read_environment(connection), server, epoch)
            connection.execute(update(t.environment).values(master=None, epoch=epoch + 1))
            if not acts:
                connection.execute(
                    update(t.environment)
                    .where(t.environment.c.confirmed_epoch == epoch)
                    .values(confirmed_at=None, confirmed_epoch=None)
                )
            announce_changes(connection, ENVIRONMENT_CHANGE)
            return epoch + 1
