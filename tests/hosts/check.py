"""Finds out within a second whether this machine can run test hosts, before an image is built for minutes."""

from __future__ import annotations

import os
import tempfile

from .cgroups import hierarchies
from .errors import SetupError
from .system import run

# In namespaces of its own, which take all of it away at the end. $1 is an empty directory.
PROBE = """
mount -t tmpfs probe "$1"; cd "$1"; mkdir lower upper work root
for name in bin lib lib64 sbin; do ln -s "usr/$name" "lower/$name"; done
mkdir lower/usr lower/etc; touch lower/etc/os-release
mount -t overlay probe -o lowerdir=lower,upperdir=upper,workdir=work root
ip link add probe type bridge; iptables -w -A FORWARD -j DROP
systemd-nspawn --quiet --directory=root --machine=probe --bind-ro=/usr --network-bridge=probe --register=no --keep-unit --resolv-conf=off /bin/true
"""


def check_machine() -> None:
    """Raises SetupError."""
    if not any(os.access(path, os.W_OK) for path in hierarchies()):
        raise SetupError("the control groups cannot be changed, as in a container")
    with tempfile.TemporaryDirectory() as directory:
        done = run(["unshare", "--mount", "--net", "sh", "-ec", PROBE, "sh", directory], check=False)
    if done.returncode != 0:
        raise SetupError(f"systemd-nspawn cannot start: {(done.stderr.strip().splitlines() or ['it gives no reason'])[-1]}")
