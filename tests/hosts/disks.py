"""Turns a new disk into one particular host, with its name, address, identity and keys. Writes only below the disk's root directory."""

from __future__ import annotations

import ipaddress
import secrets
import shutil
from collections.abc import Sequence
from pathlib import Path

from .network import ipv6_of
from .system import run, write

BEGIN, END = "# testhosts begin\n", "# testhosts end\n"


def prepare(root: Path, name: str, address: str, network: ipaddress.IPv4Network, host_key: Path, user_key: str) -> None:
    """Write the identity of a host. This can be repeated until the host has booted."""
    write(root / "etc/hostname", f"{name}\n")
    # Without a machine id, systemd assumes a first boot and enables every installed unit.
    write(root / "etc/machine-id", f"{secrets.token_hex(16)}\n", 0o444)
    write(
        root / "etc/systemd/network/10-host0.network",
        "[Match]\nName=host0\n\n"
        "[Network]\n"
        f"Address={address}/{network.prefixlen}\nGateway={network[1]}\nLinkLocalAddressing=no\nIPv6AcceptRA=no\n"
        # A lost connection must not remove the address.
        "ConfigureWithoutCarrier=yes\nIgnoreCarrierLoss=yes\n\n"
        f"[Address]\nAddress={ipv6_of(address)}/64\nDuplicateAddressDetection=none\n",
    )
    ssh = root / "root/.ssh"
    ssh.mkdir(mode=0o700, exist_ok=True)
    write(ssh / "authorized_keys", f"{user_key.strip()}\n", 0o600)
    # The default key exchange needs more CPU time for each connection.
    write(root / "etc/ssh/sshd_config.d/testhosts-kex.conf", "KexAlgorithms curve25519-sha256\n")
    write(root / "etc/ssh/ssh_host_ed25519_key", host_key.read_text(), 0o600)
    shutil.copyfile(f"{host_key}.pub", root / "etc/ssh/ssh_host_ed25519_key.pub")


def add_login(root: Path, user: str, password: str, sudoers: Sequence[str], user_key: str) -> None:
    """Create an ordinary user who logs in with a key and may become root with sudo. If there is a password, sudo asks for it."""
    home = root / "home" / user
    secret = ["--password", run(["openssl", "passwd", "-6", password]).stdout.strip()] if password else []
    run(["useradd", "--root", str(root), "--create-home", "--shell", "/bin/bash", *secret, user])
    keys = home / ".ssh/authorized_keys"
    write(keys, f"{user_key.strip()}\n", 0o600)
    for path in (keys, keys.parent):
        shutil.chown(path, home.stat().st_uid, home.stat().st_gid)
    lines = [f"Defaults {line}" for line in sudoers] + [f"{user} ALL=(ALL:ALL) {'' if password else 'NOPASSWD: '}ALL"]
    write(root / "etc/sudoers.d/testhosts", "\n".join(lines) + "\n", 0o440)


def restrict_login(root: Path, user: str) -> None:
    """Let a user of `add_login` become only root, without the sbin directories on the PATH. Both get the umask 077."""
    sudoers = root / "etc/sudoers.d/testhosts"
    defaults = 'Defaults secure_path="/usr/local/bin:/usr/bin:/bin", umask=0077\n'
    write(sudoers, defaults + sudoers.read_text().replace("(ALL:ALL)", "(root)"), 0o440)
    write(root / "home" / user / ".bashrc", "umask 077\n")  # bash also reads this file for a command of ssh


def set_locale(root: Path, locale: str) -> None:
    """Create a locale, and make it the default for all services and logins."""
    language, _dot, encoding = locale.partition(".")
    run(["chroot", str(root), "localedef", "-i", language, "-f", encoding, locale])
    for path in ("etc/locale.conf", "etc/default/locale"):
        write(root / path, f"LANG={locale}\n")


def write_hosts_file(root: Path, names: dict[str, str]) -> None:
    """Let every host find all others by name. Lines from other programs stay."""
    path = root / "etc/hosts"
    before = path.read_text() if path.exists() else ""
    if BEGIN in before and END in before:
        rest = before.partition(BEGIN)[0] + before.partition(END)[2]
    else:
        rest = "127.0.0.1 localhost\n::1 localhost ip6-localhost ip6-loopback\n"
    block = "".join(f"{address} {name}\n" for address, name in names.items())
    # Change the file in place. Programs that have it open or mounted would not see a renamed file.
    _write_changed(path, f"{rest}{BEGIN}{block}{END}")


def write_resolver(root: Path) -> None:
    """Give the host the name servers of this machine, except those on loopback, which the host cannot reach."""
    source = Path("/etc/resolv.conf")
    upstream = Path("/run/systemd/resolve/resolv.conf")
    servers = [line.split()[1] for line in source.read_text().splitlines() if line.startswith("nameserver ")]
    if upstream.exists() and all(server.startswith("127.") for server in servers):
        source = upstream
    _write_changed(root / "etc/resolv.conf", source.read_text())


def trust(root: Path, authority: str) -> None:
    """Let the host trust a CA. This also survives `update-ca-certificates` on the host."""
    _write_changed(root / "usr/local/share/ca-certificates/testhosts.crt", authority)
    bundle = root / "etc/ssl/certs/ca-certificates.crt"
    before = bundle.read_text()
    _write_changed(bundle, before if authority in before else before + authority)


def _write_changed(path: Path, text: str) -> None:
    """Write only if the content differs, because a host with a full disk must still boot."""
    if not path.exists() or path.read_text() != text:
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
