# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""An environment may have any name, such as `customer/berlin`. In a file's name, the slash would be a directory that does not exist."""

from __future__ import annotations

import pathlib
import re

import pytest

ROLES = pathlib.Path(__file__).resolve().parents[3] / "roles"
NAME_IN_FILE_NAME = re.compile(r"/[\w-]*\{\{ sso_environment \}\}")


@pytest.mark.parametrize("path", sorted([*ROLES.glob("*/tasks/**/*.yml"), *ROLES.glob("*/vars/*.yml")]), ids=lambda path: str(path.relative_to(ROLES)))
def test_no_file_is_named_after_an_environment_with_a_slash(path: pathlib.Path) -> None:
    assert NAME_IN_FILE_NAME.findall(path.read_text(encoding="utf-8")) == []
