"""The disk images of the hosts. Each is built once from a recipe, kept in a cache, and never changed again."""

from __future__ import annotations

import hashlib
import os
from pathlib import Path

from . import preinstalled, standins
from .machines import kill_machine
from .system import lock, mount_overlay, remove_tree, run, step

RELEASES = ("trixie", "bookworm")
BASE = "systemd,systemd-sysv,dbus,python3,python3-apt,iproute2,sudo,ca-certificates,openssh-server,iputils-ping,procps,logrotate"
# The packages of each layer, in the order in which layers are stacked. A layer may depend on any earlier layer in this list.
LAYERS: dict[str, tuple[str, ...]] = {
    "postgresql": ("postgresql", "python3-cryptography"),
    # Everything that a cluster member needs, so that roles install nothing during a test. The only fence agent is the one for redfish.py,
    # because all agents together need 1.8 GB of cloud libraries on Debian 13. ocf-tester needs libxml2-utils.
    "pacemaker": (
        "pacemaker",
        "pacemaker-cli-utils",
        "corosync",
        "corosync-qdevice",
        "resource-agents",
        "resource-agents-paf",  # for the previous release
        "fence-agents-redfish",
        "libxml2-utils",
    ),
    "quorum": ("corosync-qnetd",),
    "monitoring": ("prometheus", "prometheus-alertmanager"),
    # Needed to create a locale (disks.py).
    "locales": ("locales",),
    # A TPM2 and a PKCS#11 token in software, and the libraries that systemd needs for such a TPM2.
    "tokens": ("swtpm", "swtpm-tools", "tpm2-tools", "softhsm2"),
    # A client of the OpenBao API, as existing programs use it.
    "client": ("python3-hvac",),
    # Services that get their secrets from deliveries.
    "web": ("nginx", "postgresql-client", "curl"),
    # A directory whose passwords a playbook changes.
    "ldap": ("slapd", "ldap-utils"),
    # An ACME server for tests, and a client of it.
    "acme": ("pebble", "certbot"),
    # A PostgreSQL that other people run. It needs the layer postgresql.
    "patroni": ("patroni", "python3-etcd", "etcd-server", "pgbouncer"),
    # Stand-ins for other distributions: see standins/. el9 needs the release bookworm, and el10 needs el9.
    "ubuntu": (),
    "el9": ("dnf", "rpm", "createrepo-c", "firewalld", "netbase", "nftables", "policycoreutils"),
    "el10": (),
    # No packages, but this checkout's ssod: see preinstalled.py.
    preinstalled.LAYER: (),
}
# Packages of LAYERS that have another name in one release.
NAMES = {"bookworm": {"fence-agents-redfish": "fence-agents"}}

# systemd-networkd alone sets up the network. The image has no SSH host key, because each host gets its own (disks.py). sshd must not offer
# another key, because known_hosts does not have it. apt's timers are off, because they would hold the package lock during a test.
CUSTOMIZE = """set -eu
systemctl --root="$1" enable systemd-networkd.service
systemctl --root="$1" mask systemd-networkd-wait-online.service apt-daily.timer apt-daily-upgrade.timer
systemctl --root="$1" mask sshd-keygen.service
rm -f "$1"/etc/ssh/ssh_host_*
printf 'HostKey /etc/ssh/ssh_host_ed25519_key\\nUseDNS no\\n' > "$1/etc/ssh/sshd_config.d/testhosts.conf"
rm -f "$1/etc/machine-id" "$1/etc/resolv.conf"
"""
INSTALL = """set -eu
export DEBIAN_FRONTEND=noninteractive
printf '#!/bin/sh\\nexit 101\\n' > /usr/sbin/policy-rc.d
chmod 0755 /usr/sbin/policy-rc.d
apt-get update -qq
apt-get install -qq --yes --no-install-recommends "$@"
apt-get clean
rm -rf /usr/sbin/policy-rc.d /var/lib/apt/lists/*
"""


def cache_directory() -> Path:
    """The directory that keeps images between runs."""
    return Path(os.environ.get("HOLDFAST_TESTHOSTS_CACHE", "/var/cache/holdfast-testhosts"))


def image_paths(release: str, layers: tuple[str, ...]) -> list[Path]:
    """The directories of an image, topmost layer first. Each name contains a hash of the image's recipe."""
    key = _digest(release, BASE, CUSTOMIZE)
    paths = [cache_directory() / f"{release}-{key}"]
    for layer in (name for name in LAYERS if name in layers):
        if layer == preinstalled.LAYER:
            key = _digest(*preinstalled.recipe(release))  # the same for all images of a release
        else:
            key = _digest(key, INSTALL, *_packages(release, layer), *standins.recipe(layer))
        paths.insert(0, cache_directory() / f"{release}+{layer}-{key}")
    return paths


def build_image(release: str, layers: tuple[str, ...]) -> list[Path]:
    """Build the missing parts of an image. Returns its directories, topmost layer first."""
    paths = image_paths(release, layers)
    names = ["", *(name for name in LAYERS if name in layers)]
    for depth, (path, layer) in enumerate(zip(reversed(paths), names, strict=True)):
        if path.is_dir():
            continue
        with lock(f"image-{path.name}", f"it builds the image {path.name}"):
            if path.is_dir():
                continue
            # This process holds the lock of this image, so it may delete the remains of an interrupted build.
            temporary = path.with_name(f"tmp-{path.name}")
            clear(temporary)
            temporary.mkdir(parents=True, mode=0o755)
            try:
                what = f"image {release}" + (f", layer {layer}" if layer else "")
                with step(f"{what}: building"):
                    _build(temporary, release, layer, paths[len(paths) - depth :]).rename(path)
            finally:
                clear(temporary)
    return paths


def clear(temporary: Path) -> None:
    """Remove an unfinished build, with everything that runs or is mounted in it."""
    kill_machine(temporary / "root")
    remove_tree(temporary)


def _build(temporary: Path, release: str, layer: str, below: list[Path]) -> Path:
    if not layer:
        return _build_base(temporary, release)
    if layer == preinstalled.LAYER:
        # All images of the release share this layer, so it must contain nothing of the layers below it.
        made, upper = temporary / "made", _build_layer(temporary, below[-1:], *preinstalled.nspawn(release))
        made.mkdir(mode=0o755)
        (upper / "opt").rename(made / "opt")
        return made
    standins.add_programs(layer, temporary / "upper")
    packages = _packages(release, layer)
    return _build_layer(temporary, below, [], ["/bin/bash", "-c", (INSTALL if packages else "") + standins.script(layer), "bash", *packages])


def _packages(release: str, layer: str) -> list[str]:
    return [NAMES.get(release, {}).get(package, package) for package in LAYERS[layer]]


def _build_base(temporary: Path, release: str) -> Path:
    tree = temporary / "tree"
    mirror = os.environ.get("HOLDFAST_TESTHOSTS_MIRROR")
    run(
        ["mmdebstrap", "--quiet", "--variant=minbase", f"--include={BASE}", f"--customize-hook={CUSTOMIZE}", release]
        + [str(tree)]
        + ([mirror] if mirror else []),
    )
    return tree


def _build_layer(temporary: Path, below: list[Path], options: list[str], command: list[str]) -> Path:
    root, upper = temporary / "root", temporary / "upper"
    mount_overlay(root, below, upper, temporary / "work")
    nspawn = ["systemd-nspawn", "--quiet", "-D", str(root), "--register=no", "--keep-unit", "--resolv-conf=bind-host"]
    nspawn += ["--pipe", "--as-pid2", "-M", f"hf-build-{os.getpid()}"]
    run([*nspawn, *options, *command])
    remove_tree(root)
    (upper / "etc/resolv.conf").unlink(missing_ok=True)
    return upper


def _digest(*parts: str) -> str:
    return hashlib.sha256("\0".join(parts).encode()).hexdigest()[:10]
