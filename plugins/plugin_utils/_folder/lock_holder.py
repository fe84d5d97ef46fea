# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""A program that keeps its standard input open until the process with the given id has ended. The input is the locked file of lock.py."""

import os
import pathlib
import sys
import time


def is_running(process: int) -> bool:
    """A zombie has ended. In a container without an init, it may stay for ever."""
    try:
        if not os.path.exists("/proc/self/stat"):
            os.kill(process, 0)
            return True
        return pathlib.Path(f"/proc/{process}/stat").read_bytes().rpartition(b")")[2].split()[0] != b"Z"
    except FileNotFoundError, ProcessLookupError:
        return False


def main() -> None:
    while is_running(int(sys.argv[1])):
        time.sleep(0.05)  # between two checks, because only a parent can wait for a process on every system
    os.ftruncate(0, 0)  # so that git sees no change, if the folder is in a repository


if __name__ == "__main__":
    main()
