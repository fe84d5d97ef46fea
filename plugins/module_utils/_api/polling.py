# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this module util is **PRIVATE** to the collection. It can change at any time.

"""The one loop with which modules wait for something that nothing announces."""

from __future__ import annotations

import time
import typing as t


def poll(seconds: float, pause: float) -> t.Iterator[None]:
    """Yield at once, and then after each pause, until the time is over. So a loop that ends by itself has timed out."""
    deadline = time.monotonic() + seconds
    yield
    while time.monotonic() < deadline:
        time.sleep(pause)  # between two checks
        yield
