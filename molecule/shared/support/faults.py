"""Faults of a host: a signal to its ssod, a full disk, a lost connection, another certificate."""

from __future__ import annotations

import hashlib
from collections.abc import Iterable
from datetime import UTC, datetime, timedelta

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from . import admin_key
from .environment import Environment
from .waiting import wait_for

CERTIFICATE = "/etc/ssod/tls/server.pem"
REPLICATION_SOURCE_FILE = "/etc/postgresql/17/main/conf.d/sso-database-source.conf"


def signal_ssod(env: Environment, host: str, signal: str) -> None:
    """Kill or freeze the daemon. Afterwards systemd starts a new one."""
    show_pid = "systemctl show ssod -p MainPID --value"
    pid = int(env.ssh(host, show_pid))
    assert pid > 1, f"ssod of {host} does not run"
    env.ssh(host, f"kill -{signal} {pid}")
    wait_for(lambda: env.ssh(host, show_pid).strip() not in {str(pid), "0"}, "systemd starts another ssod")


def fill_disk(env: Environment, host: str) -> None:
    """Fill the host's disk completely. The host needs its own disk (`disk` in molecule.yml)."""
    env.ssh(host, "fallocate --length $(($(stat --file-system --format '%f * %S' /var/tmp) + (1 << 30))) /var/tmp/filler; "
                  "dd if=/dev/zero of=/var/tmp/filler2 bs=4096 2>/dev/null; sync; ! echo x >/var/tmp/filler3", check=False)  # fmt: skip


def free_disk(env: Environment, host: str) -> None:
    env.ssh(host, "rm -f /var/tmp/filler /var/tmp/filler2 /var/tmp/filler3")


def _routes(env: Environment, verb: str, others: Iterable[str]) -> str:
    return "; ".join(f"ip route {verb} blackhole {env.address(other)}/32" for other in others)


def blackhole(env: Environment, host: str, others: Iterable[str]) -> None:
    """Cut the connection between a host and the others. All other machines still reach both sides."""
    env.ssh(host, _routes(env, "add", others))


def heal(env: Environment, host: str, others: Iterable[str]) -> None:
    """Restore the connection by removing the routes. That may fail, because a host without power loses them."""
    env.ssh(host, _routes(env, "del", others), check=False)


def _sign_with_ca(env: Environment, certificate: x509.CertificateBuilder) -> bytes:
    present = admin_key.read_state(env)["authorities"][0]
    authority = x509.load_pem_x509_certificate(present["pem"].encode())
    key = serialization.load_pem_private_key(present["key"].encode(), None)
    certificate = certificate.issuer_name(authority.subject).serial_number(x509.random_serial_number())
    return certificate.sign(key, hashes.SHA256()).public_bytes(serialization.Encoding.PEM)  # type: ignore[arg-type]


def record_former_client_certificate(env: Environment, host: str) -> None:
    """Leave on the servers what they would have if this server had once been a client."""
    now, key = datetime.now(UTC), ec.generate_private_key(ec.SECP256R1())
    new = x509.CertificateBuilder(subject_name=x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, f"client {host}")]), public_key=key.public_key())
    new = new.not_valid_before(now - timedelta(days=9)).not_valid_after(now + timedelta(days=9))
    new = new.add_extension(x509.SubjectAlternativeName([x509.DNSName(host)]), critical=False)
    new = new.add_extension(x509.ExtendedKeyUsage([x509.ExtendedKeyUsageOID.CLIENT_AUTH]), critical=False)
    pem = _sign_with_ca(env, new)
    path = f"{admin_key.DIRECTORY}/host-{hashlib.sha256(pem).hexdigest()[:24]}.pem"
    for server in env.servers:
        env.ssh(server, f"cat >{path} && chmod 644 {path}", stdin=pem, check=False)


def reissue_certificate(env: Environment, host: str, days: int) -> None:
    """Replace a host's certificate by one with this number of days left. Key and CA stay the same."""
    old, end = x509.load_pem_x509_certificate(env.ssh_bytes(host, f"cat {CERTIFICATE}")), datetime.now(UTC) + timedelta(days=days, hours=1)
    new = x509.CertificateBuilder(subject_name=old.subject, public_key=old.public_key())
    new = new.not_valid_before(min(end, datetime.now(UTC)) - timedelta(days=9)).not_valid_after(end)
    for extension in old.extensions:
        new = new.add_extension(extension.value, extension.critical)
    env.ssh(host, f"cat >{CERTIFICATE}", stdin=_sign_with_ca(env, new))


def stop_replication(env: Environment, host: str) -> None:
    """Give a standby an address where no primary answers."""
    env.ssh(host, f"cat >{REPLICATION_SOURCE_FILE}", stdin=f"primary_conninfo = 'host=127.0.0.1 port=1 application_name={host}'\n".encode())
    env.sql(host, "SELECT pg_reload_conf()")
    wait_for(lambda: env.sql(host, "SELECT count(*) FROM pg_stat_wal_receiver WHERE status = 'streaming'") == "0", "the standby receives nothing")
