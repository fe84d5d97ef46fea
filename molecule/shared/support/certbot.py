"""Renews certificates with the hosts' certbot, and shows which certificates the services use. Serial numbers are integers."""

from __future__ import annotations

from .environment import Environment
from .waiting import wait_for

LIVE = "/etc/letsencrypt/live/host"
DATABASE = "db1"


def _serial(env: Environment, host: str, command: str) -> int:
    return int(env.ssh(host, f"{command} | openssl x509 -noout -serial").partition("=")[2], 16)


def file_serial(env: Environment, host: str, path: str = f"{LIVE}/fullchain.pem") -> int:
    return _serial(env, host, f"cat {path}")


def served_serial(env: Environment, host: str) -> int:
    """The certificate that the host's ssod or PostgreSQL shows in a new handshake."""
    target = f"{host}:5432 -starttls postgres" if host == DATABASE else f"{host}:7443"
    return _serial(env, host, f"openssl s_client -connect {target} </dev/null 2>/dev/null")


def renew(env: Environment, host: str, *options: str) -> int:
    """Returns the new certificate."""
    before = file_serial(env, host)
    variables = f"REQUESTS_CA_BUNDLE=/etc/ssl/pebble-api.pem no_proxy={DATABASE},m2"
    env.ssh(host, f"{variables} certbot renew --force-renewal --no-random-sleep-on-renew {' '.join(options)}")
    after = file_serial(env, host)
    assert after != before
    return after


def wait_until_served(env: Environment, host: str, serial: int) -> None:
    wait_for(lambda: served_serial(env, host) == serial, f"{host} serves its new certificate")


def renewal_problem(env: Environment, host: str) -> str:
    return env.server(host)["certificate"].get("renewal_problem") or ""
