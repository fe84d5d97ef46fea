"""Finds the password and the trusted CAs for each new connection to PostgreSQL, so that a change needs no restart."""

import os
from pathlib import Path
from typing import Any

from sqlalchemy import Dialect

from ssod.core.text import NotText, decode_file, single_line
from ssod.errors import ConfigurationRefused

# The CAs that a host trusts: on Debian and Ubuntu, and on Red Hat's family.
SYSTEM_CA_BUNDLES = ("/etc/ssl/certs/ca-certificates.crt", "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem")


class _UnusableFile(Exception):
    """The message names the file, but never quotes it."""


def require_database_password(password_file: str) -> None:
    """Raises ConfigurationRefused if the password cannot be read."""
    try:
        _read_password(password_file)
    except _UnusableFile as error:
        raise ConfigurationRefused("the password of the SSO database is missing", conditions=[str(error)]) from None


def add_login_files(
    password_file: str | None, dialect: Dialect, _record: object, _arguments: object, parameters: dict[str, Any]
) -> None:
    """Complete the driver's `parameters`. This is a listener for SQLAlchemy's event `do_connect`."""
    try:
        if password_file is not None:
            parameters["password"] = _read_password(password_file)
        # With `system`, libpq defaults to verify-full and refuses any other mode. With a file, it does neither. So leave `system`
        # in place for another mode.
        if parameters.get("sslrootcert") == "system" and parameters.setdefault("sslmode", "verify-full") == "verify-full":
            parameters["sslrootcert"] = _find_system_cas()
    except _UnusableFile as error:
        raise dialect.loaded_dbapi.OperationalError(str(error)) from None


def _read_password(file: str) -> str:
    try:
        return single_line(decode_file(Path(file).read_bytes()))
    except OSError as error:
        why = f"cannot be read: {error.strerror}"
    except NotText as error:
        why = f"cannot be used: {error}"
    raise _UnusableFile(f"database.password_file: {file} {why}")


def _find_system_cas() -> str:
    """The value for `sslrootcert`. The driver brings its own OpenSSL, which finds the host's CAs only through these variables."""
    if os.environ.get("SSL_CERT_FILE") or os.environ.get("SSL_CERT_DIR"):
        return "system"
    for bundle in SYSTEM_CA_BUNDLES:
        if os.path.isfile(bundle):
            return bundle
    raise _UnusableFile(f"sslrootcert=system: this host has neither {' nor '.join(SYSTEM_CA_BUNDLES)}")
