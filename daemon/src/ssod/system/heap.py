"""Keeps the memory of a long-running process from growing with each new thread."""

import ctypes

# From <malloc.h>
_M_ARENA_MAX = -8


def share_one_heap() -> None:
    """Call this before the first thread starts. Otherwise, glibc makes up to eight heaps for each core, and new threads take turns
    in them. Each login to the database has new threads, so every heap would grow with time.
    """
    ctypes.CDLL(None).mallopt(_M_ARENA_MAX, 1)
