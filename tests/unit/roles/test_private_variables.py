# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Each private variable that a task or a plugin reads is set somewhere. A scenario would find a mistake only if it took that path."""

import pathlib
import re

ROOT = pathlib.Path(__file__).resolve().parents[3]
NAME = r"__?sso_\w+"


def read(*patterns: str) -> str:
    return re.sub(r"(?m)^\s*#.*", "", "\n".join(path.read_text(encoding="utf-8") for pattern in patterns for path in ROOT.glob(pattern)))


PLAYS, PLUGINS = read("roles/*/[dhtv]*/**/*.yml", "roles/*/templates/*", "playbooks/**/*.yml"), read("plugins/**/*.py")
DEFINITION = re.compile(rf"(?m)\b({NAME})(?=: |:$)|(?:register|loop_var|index_var|key): ({NAME})")
SET_BY_PLAYS = {first or second for first, second in DEFINITION.findall(PLAYS)}
SET_BY_PLUGINS = set(re.findall(rf'"({NAME})"(?::|\] = )', PLUGINS))
USED = {*re.findall(rf"\b{NAME}", DEFINITION.sub("", PLAYS)), *re.findall(rf"""["']({NAME})["'](?!:|\] = )""", PLUGINS)}


def test_every_variable_that_is_read_is_set() -> None:
    """A plugin may take a missing variable for an answer, such as "this server needs no restart"."""
    assert {"_sso_plan", "_sso_host"} <= USED
    assert set() == USED - SET_BY_PLAYS - SET_BY_PLUGINS


def test_every_variable_that_is_set_is_read() -> None:
    assert set() == (SET_BY_PLAYS | SET_BY_PLUGINS) - USED
