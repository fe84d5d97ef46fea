"""Keeps the memory of this process, which has keys in it, out of swap, core dumps and debuggers.

An exec undoes the protection. So each program that holds keys calls `protect_memory` itself, before it reads a key.
"""

import ctypes
import resource
from contextlib import suppress
from pathlib import Path

_libc = ctypes.CDLL(None)
# From <linux/prctl.h>
_PR_GET_DUMPABLE, _PR_SET_DUMPABLE = 3, 4
# MCL_CURRENT | MCL_FUTURE | MCL_ONFAULT: lock each page when it is first used, so that unused mappings take no memory.
_LOCK_USED_PAGES = 1 | 2 | 4
# `struct sysinfo` of sysinfo(2), read as longs: a size that is large enough, and the index of `totalswap`.
_SYSINFO_LONGS, _SYSINFO_TOTAL_SWAP_INDEX = 32, 8


def protect_memory() -> None:
    """Do what this host allows. `find_memory_problem` says whether that was enough."""
    _libc.prctl(_PR_SET_DUMPABLE, ctypes.c_ulong(0))
    # Under a finite limit, a locked process could later get no more memory. So lock only without a limit, or with CAP_IPC_LOCK.
    # With a limit of 0, the kernel refuses the lock unless the process has this capability.
    soft, hard = resource.getrlimit(resource.RLIMIT_MEMLOCK)
    with suppress(OSError, ValueError):  # a filter for system calls may forbid a change of the limit
        if soft != resource.RLIM_INFINITY:
            resource.setrlimit(resource.RLIMIT_MEMLOCK, (hard if hard == resource.RLIM_INFINITY else 0, hard))
        if _libc.mlockall(_LOCK_USED_PAGES) != 0:
            resource.setrlimit(resource.RLIMIT_MEMLOCK, (soft, hard))  # a PKCS#11 library may lock a few pages of its own


def find_memory_problem() -> str | None:
    """How keys could leave the memory of this process now, and what to do. It asks the kernel, because systemd ignores
    `MemorySwapMax=` and `LimitMEMLOCK=` without an error where it cannot apply them.
    """
    if _libc.prctl(_PR_GET_DUMPABLE) != 0:
        return "keys can reach a core dump, because this host forbids prctl: allow this system call"
    if _host_has_swap() and not _is_memory_locked() and not cgroup_forbids_swap(Path("/proc/self/cgroup"), Path("/sys/fs/cgroup")):
        return "keys can reach swap, because memory cannot be locked: remove the limit for locked memory, or turn swap off"
    return None


def _host_has_swap() -> bool:
    # Do not use /proc/swaps: ssod's unit sets ProcSubset=pid, and then /proc contains only processes.
    info = (ctypes.c_ulong * _SYSINFO_LONGS)()
    return bool(_libc.sysinfo(info) != 0 or info[_SYSINFO_TOTAL_SWAP_INDEX])


def _is_memory_locked() -> bool:
    """A library may lock a few pages of its own. So compare the locked size with the size of the data."""
    try:
        lines = Path("/proc/self/status").read_bytes().splitlines()
    except OSError:
        return False
    sizes = {words[0]: int(words[1]) for words in map(bytes.split, lines) if words[:1] in ([b"VmLck:"], [b"VmData:"])}
    return sizes.get(b"VmLck:", 0) >= sizes.get(b"VmData:", 1)


def cgroup_forbids_swap(membership: Path, root: Path) -> bool:
    """Whether the control group in the file `membership`, or one above it, may use no swap. Only version 2 has this limit."""
    try:
        paths = [line[4:] for line in membership.read_text("utf-8", "surrogateescape").splitlines() if line.startswith("0::/")]
    except OSError:
        return False
    for group in (each for path in map(Path, paths) for each in (path, *path.parents)):
        with suppress(OSError):  # the file exists only with the memory controller and swap accounting
            if (root / group / "memory.swap.max").read_bytes().strip() == b"0":
                return True
    return False
