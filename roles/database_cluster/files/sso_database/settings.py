"""Lets this member start as a standby even if its settings are lower than its copy of the data needs.

PostgreSQL refuses to start a standby if its max_connections, for example, is lower than that of the primary. If somebody lowers such a
setting, the old value stays in a separate file, until the WAL shows that the primary runs with the lower value.

PostgreSQL also refuses settings such as max_wal_size if they are smaller than two WAL segments, so they are raised. The segments may
be larger than this host expects, because the data is a copy of the first member's.
"""

from .errors import Failure
from .postgres import Postgres

# The names of the settings in the output of pg_controldata.
NEEDED = {
    "max_connections setting": "max_connections",
    "max_worker_processes setting": "max_worker_processes",
    "max_wal_senders setting": "max_wal_senders",
    "max_prepared_xacts setting": "max_prepared_transactions",
    "max_locks_per_xact setting": "max_locks_per_transaction",
}
LIMITS_OF_WAL = ("min_wal_size", "max_wal_size", "wal_keep_size")  # in MB
WAL_TEXT = "# PostgreSQL needs at least two WAL segments, and the segments of this database are large.\n"
TEXT = """# A standby does not start with lower values than the primary runs with. The role database_cluster removes this file
# when it has restarted the primary.
"""


def _keep_higher(postgres: Postgres, needed: dict[str, int]) -> dict[str, int]:
    """The settings whose configured value is lower than needed."""
    return {name: value for name, value in needed.items() if int(postgres.run("postgres", "-D", str(postgres.configuration), "-C", name)) < value}


def find_missing(postgres: Postgres) -> dict[str, int]:
    """Forget what was kept, and return the settings that are too low for a start as a standby."""
    postgres.settings_file("needed").unlink(missing_ok=True)
    control = postgres.control()
    return _keep_higher(postgres, {name: int(control[key]) for key, name in NEEDED.items()})


def keep_needed(postgres: Postgres) -> None:
    """Write the settings that are too low to one file, and the limits of WAL to another."""
    if missing := find_missing(postgres):
        postgres.settings_file("needed").write_text(TEXT + "".join(f"{name} = {value}\n" for name, value in missing.items()))
    postgres.settings_file("wal").unlink(missing_ok=True)
    if limits := _keep_higher(postgres, dict.fromkeys(LIMITS_OF_WAL, 2 * int(postgres.control()["Bytes per WAL segment"]) >> 20)):
        postgres.settings_file("wal").write_text(WAL_TEXT + "".join(f"{name} = {value}MB\n" for name, value in limits.items()))


def require_restartable(postgres: Postgres) -> None:
    """A primary can start with any values, and tells the others through its WAL."""
    if (missing := find_missing(postgres)) and postgres.is_standby():
        values = ", ".join(f"{name} = {value}" for name, value in missing.items())
        raise Failure(f"this standby needs {values}, until it has heard that the primary runs with less")
