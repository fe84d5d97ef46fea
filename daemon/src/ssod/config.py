"""Reads and checks `ssod.toml`, the configuration file of ssod. The file contains no secret."""

import os
import re
from collections.abc import Callable, Iterator
from ipaddress import IPv6Address, ip_address
from pathlib import Path
from typing import Annotated, Literal
from urllib.parse import parse_qs, quote, urlencode, urlsplit

import msgspec

from ssod.core.access import RoleGrants, check_principal, reject_joined_principals
from ssod.core.ha.state import MASTER_LEASE_SECONDS
from ssod.core.snapshots import is_rclone_path
from ssod.core.text import NotText, decode_file
from ssod.core.validation_messages import PORT_PATTERN, explain_validation_error, unusual_character_hint
from ssod.errors import MSGSPEC_DECODE_ERRORS, ConfigurationRefused, InvalidValue

# Patterns end with \Z, not with `$`, which would allow a line end after the text.
ServerName = Annotated[str, msgspec.Meta(pattern=r"^[A-Za-z0-9]([A-Za-z0-9._-]{0,251}[A-Za-z0-9])?\Z")]
HostPort = Annotated[str, msgspec.Meta(pattern=rf"^(\[[0-9A-Fa-f:.]+\]|[^:\s]+):{PORT_PATTERN}\Z")]

OptionalHostPort = Annotated[str, msgspec.Meta(pattern=rf"^((\[[0-9A-Fa-f:.]+\]|[^:\s]+):{PORT_PATTERN})?\Z")]


class ServerConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    name: ServerName
    address: HostPort
    listen: HostPort = "0.0.0.0:7443"
    may_become_master: bool = False
    state_directory: str = "/var/lib/ssod"
    socket: str = "/run/ssod/ssod.sock"
    credentials_socket: str = "/run/ssod/credentials.sock"
    development: bool = False


class DatabaseConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    url: str
    password_file: str | None = None


class TlsConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    certificate: str = "/etc/ssod/tls/server.pem"
    key: str = "/etc/ssod/tls/server.key"
    ca: str = "/etc/ssod/tls/ca.pem"
    server_keys: str = "/etc/ssod/tls/server-keys"


class MasterConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """`takeover_after` is how many seconds the master may be silent before a standby takes over. It is at least
    MASTER_LEASE_SECONDS. If the master is lost, the standby with the lowest `takeover_rank` is the first to take over.
    """

    refresh_interval: Annotated[float, msgspec.Meta(ge=1, le=3600)] = 60.0
    encrypt_while_detached: Literal["refuse", "allow"] = "refuse"
    managed_by: Literal["operator", "cluster"] = "operator"
    mandate_file: str = "/run/ssod.mandate"
    promotion: Literal["manual", "automatic"] = "manual"
    takeover_after: Annotated[float, msgspec.Meta(ge=MASTER_LEASE_SECONDS, le=86400)] = 10.0
    takeover_rank: Annotated[int, msgspec.Meta(ge=0, le=100_000)] = 0


class SealingConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """`cache_max_age` is for servers that cannot become the master: how many seconds they may use their sealed cache (an encrypted
    copy of the keyring on the disk). With 0, they have no cache.
    """

    provider: Literal["systemd-creds", "pkcs11", "file"] = "systemd-creds"
    credential: Annotated[str, msgspec.Meta(pattern=r"^sealing-key(-[a-z0-9+]+)*\Z")] = "sealing-key"
    token: str = "/etc/ssod/token.toml"  # noqa: S105  a path
    cache_max_age: Annotated[float, msgspec.Meta(ge=0, le=90 * 86400)] = 0.0


class OfflineConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """`max_age` is for how many seconds a server uses its local copy after its last contact with the database. With 0, it keeps no
    copy, and neither borrows nor lends a keyring.
    """

    max_age: Annotated[float, msgspec.Meta(ge=0, le=3650 * 86400)] = 30 * 86400.0


class AccessConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    sso_administrators: list[str]
    sso_affiliate_administrators: list[str] = []
    sso_auditors: list[str] = []


class AuditConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    file: str = "/var/log/ssod/audit.log"
    journal: Literal["changes", "everything", "nothing"] = "changes"


class EventsConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Where to send messages about events. If neither `webhook` nor `program` is set, none are sent.

    A lost master is reported after `master_lost_after` seconds. This is at least 6, because a master may act for 6 s after its last
    confirmation (core/ha/state.py).
    """

    webhook: str | None = None
    webhook_ca: str | None = None
    program: str | None = None
    environment: Annotated[str, msgspec.Meta(pattern=r"^[^\x00-\x1f\x7f]{1,256}\Z")] = "default"
    runbooks: str = "https://example.com/runbooks"
    master_lost_after: Annotated[float, msgspec.Meta(ge=6, le=86400)] = 15.0
    certificate_days: Annotated[int, msgspec.Meta(ge=0, le=3650)] = 21
    secret_days: Annotated[int, msgspec.Meta(ge=1, le=36500)] = 365


class StatusPageConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """`listen` is the address of the status page for users of this host, over plain HTTP. If it is empty, there is no such page."""

    listen: OptionalHostPort = ""


class LocalApiConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """`listen` is the address where programs of this host can use a part of the OpenBao API, over plain HTTP. If it is empty, there
    is no such address.
    """

    listen: OptionalHostPort = ""


SnapshotCount = Annotated[int, msgspec.Meta(ge=1, le=10_000)]
SnapshotDays = Annotated[int, msgspec.Meta(ge=0, le=36500)]


class SnapshotPlaceConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """`path` is a directory, or REMOTE:PATH of rclone. Without `keep_last` and `keep_daily`, those of the section apply."""

    path: Annotated[str, msgspec.Meta(pattern=r"^[^\x00-\x1f\x7f]{1,250}\Z")]
    keep_last: SnapshotCount | None = None
    keep_daily: SnapshotDays | None = None
    delete: bool = True


class SnapshotsConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """`interval` is the least time between two snapshots after changes, and `overdue_after` how long a change may stay unsaved,
    both in seconds.
    """

    environment: str
    key_file: str = "/etc/ssod/snapshot-key.json"
    rclone_config: str = "/etc/ssod/rclone.conf"
    interval: Annotated[float, msgspec.Meta(ge=1, le=86400)] = 120.0
    overdue_after: Annotated[float, msgspec.Meta(ge=1, le=604800)] = 900.0
    keep_last: SnapshotCount = 10
    keep_daily: SnapshotDays = 7
    places: list[SnapshotPlaceConfig] = []


class Config(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    server: ServerConfig
    database: DatabaseConfig
    access: AccessConfig
    tls: TlsConfig = TlsConfig()
    master: MasterConfig = MasterConfig()
    sealing: SealingConfig = SealingConfig()
    audit: AuditConfig = AuditConfig()
    events: EventsConfig = EventsConfig()
    page: StatusPageConfig = StatusPageConfig()
    local_api: LocalApiConfig = LocalApiConfig()
    snapshots: SnapshotsConfig | None = None
    check_rights: bool = True  # the role writes it, because 0.5.0 needs it after a downgrade
    offline: OfflineConfig = OfflineConfig()

    @property
    def grants(self) -> RoleGrants:
        access = self.access
        return RoleGrants(
            frozenset(access.sso_administrators), frozenset(access.sso_affiliate_administrators), frozenset(access.sso_auditors)
        )


PASSWORD_IN_URL_MESSAGE = "it holds a password; put that into a file and name it in database.password_file"  # noqa: S105  a message
POSTGRES_URL_PREFIXES = ("postgresql+psycopg://", "postgresql://", "postgres://")


def parse_postgres_url(url: str) -> dict[str, str]:
    """Return the parameters of libpq for a URL with one of POSTGRES_URL_PREFIXES. Raises ValueError, which never quotes the URL.

    SQLAlchemy's forms work too: an "@" in the user's name, values that are not escaped, and `host=A:PORT&host=B:PORT`.
    """
    import psycopg.conninfo  # do not load PostgreSQL's driver if SQLite is used

    address, _mark, query = url.partition("://")[2].partition("?")
    given = parse_qs(query)
    if any(re.fullmatch(r"[^:]*:\d+", host) for host in given.get("host", ())):
        pairs = [host.partition(":") for host in given["host"]]
        given |= {"host": [host for host, _colon, _port in pairs], "port": [port for _host, _colon, port in pairs]}
    separators = {"host": ",", "port": ",", "options": " "}
    joined = {name: separators[name].join(values) if name in separators else values[-1] for name, values in given.items()}
    address = re.sub("@(?=[^/]*@)", "%40", address)
    try:
        parsed = psycopg.conninfo.conninfo_to_dict(f"postgresql://{address}?{urlencode(joined, quote_via=quote)}")
    except (psycopg.ProgrammingError, UnicodeError):
        raise ValueError("libpq cannot read it; check the names of its parameters, and write a % as %25") from None
    parameters = {name: str(value) for name, value in parsed.items()}
    ports = parameters.get("port", "").split(",")
    host_count = max(len(parameters.get(name, "").split(",")) for name in ("host", "hostaddr"))
    if len(ports) not in (1, host_count) or not all(re.fullmatch(f"0*{PORT_PATTERN}|", port) for port in ports):
        raise ValueError("write one port for all hosts, or one for each host; a port is a number up to 65535")
    return parameters


def has_password_before_host(url: str) -> bool:
    return re.match(r"[^/]*//[^/:]*:[^/@]+@", url) is not None


def _database_url_errors(url: str) -> Iterator[str]:
    if url.startswith("sqlite:////"):
        return
    if not url.startswith(POSTGRES_URL_PREFIXES):
        yield "write postgresql+psycopg://... or sqlite:////ABSOLUTE/PATH"
        return
    try:
        if parse_postgres_url(url).get("sslmode") != "verify-full":
            yield "a PostgreSQL database is reached with sslmode=verify-full"
    except ValueError as error:
        yield str(error)
    if has_password_before_host(url):  # a password among the parameters only causes a warning
        yield PASSWORD_IN_URL_MESSAGE


def _find_config_errors(config: Config) -> list[str]:
    problems = [f"database.url: {each}" for each in _database_url_errors(config.database.url)]
    if not config.check_rights:
        problems.append(
            "check_rights: the check cannot be switched off; remove this line. If rows are not signed yet, read the list of"
            " `ssoctl rights check`, and sign them with `ssoctl rights adopt` (docs/operations/signed-rights.md)"
        )
    if not config.access.sso_administrators:
        problems.append("access.sso_administrators: it is empty; nobody could administer this server")
    problems.extend(_access_config_errors(config.access, check_principal))
    if config.master.promotion == "automatic" and config.master.managed_by == "cluster":
        problems.append('master.promotion: the cluster decides which server is the master; leave it at "manual"')
    problems.extend(_webhook_config_errors(config.events))
    problems.extend(_snapshot_config_errors(config.snapshots) if config.snapshots is not None else ())
    if config.page.listen and not _is_loopback(config.page.listen):
        problems.append(
            f"page.listen: {config.page.listen!r} is not a loopback address; write 127.0.0.1:PORT, and use `ssh -L` from other hosts"
        )
    if config.local_api.listen and not _is_loopback(config.local_api.listen):
        problems.append(
            f"local_api.listen: {config.local_api.listen!r} is not a loopback address; write 127.0.0.1:PORT;"
            " programs on other hosts use port 7443 with a certificate"
        )
    paths = {
        "server.state_directory": config.server.state_directory,
        "server.socket": config.server.socket,
        "server.credentials_socket": config.server.credentials_socket,
        "master.mandate_file": config.master.mandate_file,
        "sealing.token": config.sealing.token,
        "tls.certificate": config.tls.certificate,
        "tls.key": config.tls.key,
        "tls.ca": config.tls.ca,
        "tls.server_keys": config.tls.server_keys,
        "audit.file": config.audit.file,
        "events.webhook_ca": config.events.webhook_ca or "/",
        "events.program": config.events.program or "/",
    }
    problems.extend(f"{name}: {path!r} is not an absolute path" for name, path in paths.items() if not os.path.isabs(path))
    return problems


def find_config_warnings(config: Config) -> list[str]:
    """Mistakes in a configuration that only cause a warning, because earlier versions have accepted them."""
    warnings = [f"database.url: {PASSWORD_IN_URL_MESSAGE}"] if re.search("[?&]password=", config.database.url) else []
    return warnings + _access_config_errors(config.access, lambda principal: reject_joined_principals([principal]))


def _access_config_errors(access: AccessConfig, check: Callable[[str], object]) -> list[str]:
    problems = []
    for field in AccessConfig.__struct_fields__:
        for principal in getattr(access, field):
            try:
                check(principal)
            except InvalidValue as refusal:
                problems.append(f"access.{field}: {refusal.detail}; {refusal.next_step}")
    return problems


def _webhook_config_errors(events: EventsConfig) -> list[str]:
    problems = []
    webhook = events.webhook
    if webhook is not None:
        try:
            url = urlsplit(webhook)
            _unused = url.port  # this also checks the port
        except ValueError:
            url = urlsplit("")
        if url.scheme not in {"https", "http"} or not url.hostname or not re.fullmatch("[!-~]+", webhook):
            problems.append("events.webhook: write https://HOST/... or, within a network that you trust, http://HOST/...")
        elif url.username is not None or url.password is not None:
            problems.append("events.webhook: it holds a password; let a program (events.program) read that elsewhere")
    if events.webhook_ca is not None and not (webhook or "").startswith("https:"):
        problems.append("events.webhook_ca: it is for a webhook at https://...")
    return problems


def _snapshot_config_errors(snapshots: SnapshotsConfig) -> list[str]:
    files = {"key_file": snapshots.key_file, "rclone_config": snapshots.rclone_config}
    problems = [f"snapshots.{name}: {path!r} is not an absolute path" for name, path in files.items() if not os.path.isabs(path)]
    paths = [place.path.rstrip("/") or "/" for place in snapshots.places]
    # Do not quote a wrong path, because it may be a connection string with a password.
    for number, path in enumerate(paths):
        if not os.path.isabs(path) and not is_rclone_path(path):
            problems.append(
                f"snapshots.places[{number}].path: write an absolute directory, or REMOTE:PATH with a remote of the rclone"
                " configuration; URLs and connection strings are refused"
            )
        elif path in paths[:number]:
            problems.append(f"snapshots.places[{number}].path: {path} is listed twice")
    return problems


def _is_loopback(address: str) -> bool:
    """Whether this is an IP address of this host itself, such as 127.0.0.1. Names do not count, because even `localhost` can mean
    another host.
    """
    try:
        host = ip_address(address.rpartition(":")[0].strip("[]"))
    except ValueError:
        return False
    return host == IPv6Address("::1") or (host.version == 4 and host.is_loopback)


# The greatest size of the file (bytes).
MAX_CONFIG_FILE_BYTES = 1024 * 1024


def read_config_file(path: str | os.PathLike[str]) -> Config:
    """Read the configuration in `path`. Raises ConfigurationRefused with the problems in `conditions`."""
    try:
        with Path(path).open("rb") as file:
            content = file.read(MAX_CONFIG_FILE_BYTES + 1)
    except OSError as error:
        raise ConfigurationRefused(f"{path}: {error.strerror}", conditions=[f"{path}: {error.strerror}"]) from None
    if len(content) > MAX_CONFIG_FILE_BYTES:
        raise ConfigurationRefused(f"{path} is refused", conditions=["it has more than 1 MiB, which is the limit"])
    text = ""
    try:
        text = decode_file(content)
        config = msgspec.toml.decode(text, type=Config)
    except NotText as error:
        raise ConfigurationRefused(f"{path} is refused", conditions=[str(error)]) from None
    except msgspec.ValidationError as error:
        raise ConfigurationRefused(f"{path} is refused", conditions=[explain_validation_error(str(error), struct=Config)]) from None
    except (*MSGSPEC_DECODE_ERRORS, ValueError) as error:  # Python raises ValueError for a number with thousands of digits
        line = re.search(r"at line (\d+)", str(error))
        odd = unusual_character_hint(text.split("\n")[int(line[1]) - 1]) if line else ""
        if "Invalid value" in str(error) and not odd:
            odd = ": put text in quotes, and write true or false in lower case"
        raise ConfigurationRefused(f"{path} is refused", conditions=[f"{error}{odd}"]) from None
    problems = _find_config_errors(config)
    if problems:
        raise ConfigurationRefused(f"{path} is refused", conditions=problems)
    return config
