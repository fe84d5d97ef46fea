# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Names the files in which change_passphrase.yml keeps the earlier passphrases."""

import datetime
import glob
import os

_INFIX = ".until-"
_TIME_FORMAT = "%Y-%m-%dT%H%M%SZ"


def name_for_old_passphrase(path: str, now: datetime.datetime) -> str:
    """A name that no file has yet."""
    while os.path.lexists(name := f"{path}{_INFIX}{now:{_TIME_FORMAT}}"):
        now += datetime.timedelta(seconds=1)
    return name


def list_old_passphrases(path: str) -> list[str]:
    """The newest last."""
    return sorted(glob.glob(f"{glob.escape(path)}{_INFIX}*Z"))
