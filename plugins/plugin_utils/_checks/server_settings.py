# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Checks the variables of one SSO server against each other, and derives values from them. It reads nothing on the host."""

import os
import re
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._model.durations import parse_duration
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.servers import STANDBY_TOPOLOGY
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.settings import Settings

MIN_PYTHON = (3, 11)
MAX_OFFLINE_SECONDS = 3650 * 86400
MAX_CACHE_SECONDS = 90 * 86400
_HOST_AND_PORT = re.compile(r"(?:\[[0-9A-Fa-f:.]+\]|[^:\s]+):(?P<port>[1-9][0-9]{0,4})")
_LOOPBACK_AND_PORT = re.compile(r"(?:127[.][0-9.]+|\[::1\]):(?P<port>[1-9][0-9]{0,4})")
_LOOPBACK = re.compile(r"127[.]|localhost(:|$)|\[?::1(\]|$)")
_URL_WITH_PASSWORD = re.compile(r"[^:]+://[^/@]*:[^/@]*@")


def duration_seconds(duration: str | int) -> int:
    """Convert a time such as `8h`, or a number of seconds. Raises ValueError, OverflowError."""
    text = str(duration)
    parsed = parse_duration(f"{text}s" if text.isdecimal() else text)
    if parsed is None or not text.isascii():
        raise ValueError(f"{duration} is no time such as 90s, 8h or 2d")
    return int(parsed.total_seconds())


def is_duration_up_to(duration: str | int, max_seconds: int) -> bool:
    try:
        return duration_seconds(duration) <= max_seconds
    except ValueError, OverflowError:
        return False


def server_errors(settings: Settings, platform: t.Mapping[str, t.Any]) -> list[str]:
    """Every reason why this server cannot run with these variables."""
    return [*_host_errors(settings, platform), *_address_errors(settings), *_database_errors(settings), *_feature_errors(settings)]


def _host_errors(settings: Settings, platform: t.Mapping[str, t.Any]) -> t.Iterator[str]:
    name = settings.name
    if name not in settings.servers:
        yield f"{name} is not in group sso_servers: add it there, or to sso_master or sso_standbys below it"
    if tuple(map(int, platform["python"].split("."))) < MIN_PYTHON:
        yield f"Python is {platform['python']} on {name}: ssod needs 3.11 or newer. Name such a Python in ansible_python_interpreter"
    if not platform["has_systemd"]:
        yield f"{name} is not run by systemd, which starts ssod and unseals its key"
    if platform["user"] != "root":
        yield f"Ansible is {platform['user']} on {name}: let it become root (become: true)"


def _address_errors(settings: Settings) -> t.Iterator[str]:
    own = _own_addresses(settings)
    if own:
        yield (
            f"{' and '.join(own)} for {settings.name} is an address that each host uses for itself. It comes from ansible_host. Write the address at which"
            " the hosts reach each other into sso_address of each server, as HOST:PORT, and into sso_database_host for all hosts"
        )
    if not (_has_port(_HOST_AND_PORT, settings.address) and _has_port(_HOST_AND_PORT, settings.listen)):
        yield (
            f"sso_address is {settings.address} and sso_listen is {settings.listen}: write HOST:PORT, with a port up to 65535 and an IPv6 address in"
            " brackets, such as [2001:db8::11]:7443"
        )
    page, local_api = settings.page_listen, settings.local_api_listen
    if page and not _has_port(_LOOPBACK_AND_PORT, page):
        yield f"sso_page_listen is {page}: the status page is served to the host itself; write 127.0.0.1:PORT, with a port up to 65535"
    if local_api and not _has_port(_LOOPBACK_AND_PORT, local_api):
        yield f"sso_local_api_listen is {local_api}: only programs on the host itself may use it; write 127.0.0.1:PORT, with a port up to 65535"
    if local_api and local_api == page:
        yield f"sso_local_api_listen and sso_page_listen are both {page}: use another port for one of them"


def _own_addresses(settings: Settings) -> list[str]:
    """Addresses at which other hosts would only reach themselves. With Vagrant or a tunnel, for example, ansible_host is 127.0.0.1."""
    own = [f"sso_address {settings.address}"] if len(settings.servers) > 1 and _LOOPBACK.match(str(settings.address)) else []
    is_elsewhere = settings.engine == "postgresql" and settings.name not in settings.groups.get("sso_database", ())
    # Any other loopback address was chosen on purpose, for example for a proxy on each server.
    if is_elsewhere and _LOOPBACK.match(str(settings.database_host)) and settings.database_host == settings.database_ansible_host:
        own.append(f"sso_database_host {settings.database_host}")
    return own


def _has_port(pattern: re.Pattern[str], address: object) -> bool:
    match = pattern.fullmatch(str(address))
    return match is not None and int(match["port"]) < 2**16


def _database_errors(settings: Settings) -> t.Iterator[str]:
    engine, url = settings.engine, settings.database_url
    if engine == "sqlite" and len(settings.servers) > 1:
        yield (
            f"sso_database_engine is sqlite, and group sso_servers has {len(settings.servers)} hosts: SQLite serves one host;"
            " add a host to group sso_database, or set sso_database_engine to external"
        )
    if engine == "postgresql" and not settings.database_host:
        yield "sso_database_engine is postgresql, but group sso_database is empty: add a host, or set sso_database_host"
    if engine == "external" and not url:
        yield "sso_database_engine is external: set sso_database_url"
    if engine != "external" and url:
        yield f"sso_database_url is set, but sso_database_engine is {engine}: set the engine to external, or remove the URL"
    if url and _URL_WITH_PASSWORD.match(str(url)):
        yield "sso_database_url holds a password: put it into a file on the hosts, and name that in sso_database_password_file"


def _feature_errors(settings: Settings) -> t.Iterator[str]:
    if settings.promotion != "manual" and settings.topology != STANDBY_TOPOLOGY:
        yield (
            f"sso_promotion is {settings.promotion}, and sso_topology is {settings.topology}: Pacemaker replaces the master there; remove sso_promotion"
            " from the inventory, or set it to manual"
        )
    if settings.sealing_provider == "pkcs11" and not (os.path.isabs(str(settings.token_module or "")) and settings.token_label):
        yield "sso_sealing_provider is pkcs11: name the token's library in sso_sealing_token_module, and its label in sso_sealing_token_label"
    if not is_duration_up_to(settings.cache_max_age, MAX_CACHE_SECONDS):
        yield f"sso_sealed_cache_max_age is {settings.cache_max_age}: write 0 or a time of up to 90 days, such as 8h or 2d"
    if not is_duration_up_to(settings.offline_max_age, MAX_OFFLINE_SECONDS):
        yield f"sso_offline_max_age is {settings.offline_max_age}: write 0 or a time of up to 3650 days, such as 12h or 30d"
    if settings.rclone_config and not os.path.isfile(settings.rclone_config):
        yield (
            f"sso_snapshot_places names a remote of rclone, but {settings.rclone_config} is not on this control node: write it with"
            f" `rclone config --config {settings.rclone_config}`, or name your file in sso_snapshot_rclone_config"
        )
