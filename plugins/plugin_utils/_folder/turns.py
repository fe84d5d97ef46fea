# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Lets the hosts of one run take turns on the control node. Unlike `run_once`, this works with `serial` and with every strategy."""

import contextlib
import fcntl
import hashlib
import json
import pathlib
import typing as t

from ansible import constants as C


def run_path(name: str) -> pathlib.Path:
    """Return a path in Ansible's private directory for this run, which Ansible removes at its end."""
    return pathlib.Path(C.DEFAULT_LOCAL_TMP, f"holdfast-{name}")


@contextlib.contextmanager
def take_turn(subject: str) -> t.Iterator[t.TextIO]:
    """Wait until no other host works on `subject`. Yields a file that lasts until the run ends."""
    with run_path(hashlib.sha256(subject.encode()).hexdigest()).open("a+", encoding="utf-8") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        file.seek(0)
        yield file


def compute_once(subject: str, compute: t.Callable[[], dict[str, t.Any]]) -> dict[str, t.Any]:
    """The first host computes the result of a task. The others get the same one, but as unchanged."""
    with take_turn(subject) as file:
        if text := file.read():
            return dict(json.loads(text)) | {"changed": False}
        file.write(json.dumps(result := compute()))
        return result
