# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A write counts only if PostgreSQL has completed it."""

from __future__ import annotations

import pathlib
import types

import pytest
from ansible_collections.holdfast.sso.plugins.module_utils._postgresql.server import PostgreSQL


@pytest.mark.parametrize(
    ("code", "errors", "fails"),
    [(0, "", False), (3, "ERROR:  no space", True), (0, "WARNING:  canceling wait for synchronous replication due to user request", True)],
)
def test_write_fails_with_an_error_or_if_its_wait_for_the_standby_is_cancelled(tmp_path: pathlib.Path, code: int, errors: str, fails: bool) -> None:
    failures = []
    module = types.SimpleNamespace(
        get_bin_path=lambda name, **_unused: name,
        run_command=lambda _argv, **_unused: (code, "", errors),
        fail_json=lambda msg, **_unused: failures.append(msg),
    )
    PostgreSQL(module, str(tmp_path), "/bin").execute(["CREATE ROLE ssod"])
    assert failures == ([f"PostgreSQL has not completed a change: {errors}"] if fails else [])
