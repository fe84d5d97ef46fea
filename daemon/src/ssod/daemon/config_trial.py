"""Tries a new ssod.toml before it replaces the present one. It changes nothing.

The role `server` runs it as root: python -m ssod.daemon.config_trial NEW PRESENT USER
"""

import errno
import os
import pwd
import sys
from collections.abc import Iterator

from ssod.config import Config, DatabaseConfig, read_config_file
from ssod.errors import ConfigurationRefused, SsodError
from ssod.system.sockets import listen_tcp


def find_problems(new: Config, present: Config) -> Iterator[str]:
    """Try only what differs, so that an outage of the database does not prevent other changes."""
    if new.server.listen != present.server.listen:
        yield from _listen_problems(new.server.listen, present.server.listen)
    # A connection would create the file of SQLite.
    if new.database != present.database and not new.database.url.startswith("sqlite:"):
        yield from _database_problems(new.database)


def _listen_problems(address: str, present_address: str) -> Iterator[str]:
    try:
        listen_tcp(address).close()
    except OSError as error:
        is_own_port = error.errno == errno.EADDRINUSE and address.rpartition(":")[2] == present_address.rpartition(":")[2]
        if not is_own_port:
            yield f"ssod cannot listen at {address}: {error.strerror}. Next: check sso_listen and sso_port"


def _database_problems(database: DatabaseConfig) -> Iterator[str]:
    # These imports take longer than everything else here.
    from sqlalchemy.exc import DBAPIError, SQLAlchemyError

    from ssod.db.engine import create_database_engine
    from ssod.db.error_advice import describe_database_error, find_database_error_advice

    next_step = "check sso_database_host, or sso_database_url and sso_database_password_file"
    try:
        engine = create_database_engine(database.url, database.password_file)
        engine.connect().close()
        engine.dispose()
    except DBAPIError as error:
        yield f"the SSO database cannot be used: {describe_database_error(error)}. Next: {find_database_error_advice(error) or next_step}"
    except SsodError as error:
        yield f"{'; '.join([error.detail, *getattr(error, 'conditions', ())])}. Next: {error.next_step or next_step}"
    except (SQLAlchemyError, OSError, ValueError) as error:  # their messages can contain the URL
        yield f"database.url cannot be used ({type(error).__name__}). Next: {next_step}"


def _become(name: str) -> None:
    """Root could read a key, or open a port, that ssod cannot."""
    user = pwd.getpwnam(name)
    os.putenv("HOME", user.pw_dir)  # libpq looks for files there
    os.chdir("/")
    os.initgroups(name, user.pw_gid)
    os.setgid(user.pw_gid)
    os.setuid(user.pw_uid)


def _try_files(new_path: str, present_path: str, user: str) -> list[str]:
    try:
        new = read_config_file(new_path)
    except ConfigurationRefused as refusal:
        return list(refusal.conditions)
    try:
        present = read_config_file(present_path)
    except ConfigurationRefused:  # there is no file that works
        return []
    _become(user)
    return list(find_problems(new, present))


def main(new_path: str, present_path: str, user: str) -> None:
    if problems := _try_files(new_path, present_path, user):
        sys.exit("\n  - ".join([f"the new settings do not work, so {present_path} was not written", *problems]))


if __name__ == "__main__":
    main(*sys.argv[1:])
