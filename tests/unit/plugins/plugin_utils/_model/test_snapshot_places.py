# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The forms of sso_snapshot_places, and the places that are refused."""

from __future__ import annotations

import json
import pathlib
import subprocess
import sys
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.snapshot_places import parse_places, place_errors

CONNECTION_STRING = ":s3,secret_access_key=hunter2:bucket"


@pytest.mark.parametrize(
    "value",
    [
        ["/srv/a b", "offsite:bucket"],
        ["//srv/x/../a b/", {"path": "offsite:bucket"}],
        "/srv/a b, offsite:bucket",
        '["/srv/a b", {"path": "offsite:bucket"}]',
    ],
)
def test_every_form_gives_the_same_places(value: t.Any) -> None:
    assert parse_places(value) == [{"path": "/srv/a b"}, {"path": "offsite:bucket"}]


@pytest.mark.parametrize("value", [None, "", []])
def test_an_empty_variable_has_no_places(value: t.Any) -> None:
    assert parse_places(value) == []


def test_settings_get_their_types() -> None:
    place = {"path": "offsite:", "keep_last": "3", "keep_daily": 0, "delete": "no"}
    assert parse_places([place]) == [{"path": "offsite:", "keep_last": 3, "keep_daily": 0, "delete": False}]


@pytest.mark.parametrize(
    ("entry", "cause"),
    [
        ("snapshots", "neither an absolute directory nor REMOTE:PATH"),
        ("/srv/first/", "listed twice"),
        ("/home/ann/snapshots", "is in /home"),
        ("/srv/../tmp", "is in /tmp"),
        ("/", "overlaps with /etc/ssod"),
        ("/var/lib/ssod/snapshots", "overlaps with /var/lib/ssod"),
        ('/srv/a" "/etc', "has a quote"),
        ("/srv/a\nUser=root", "cannot be printed"),
        ({"offsite": "bucket"}, "put a path with a colon in quotes"),
        ({"path": "/srv/a", "keep": 3}, "keep_last, keep_daily, delete"),
        ({"path": "/srv/a", "keep_last": 0}, "wrong keep_last: use 1 to 10000"),
        ({"path": "/srv/a", "keep_daily": "a week"}, "wrong keep_daily"),
        ({"path": "/srv/a", "delete": "never"}, "wrong delete"),
    ],
)
def test_a_bad_place_is_refused_with_its_number_and_cause(entry: t.Any, cause: str) -> None:
    (error,) = place_errors(["/srv/first", entry])
    assert error.startswith("sso_snapshot_places[1] ")
    assert cause in error


@pytest.mark.parametrize(
    "value",
    [
        [CONNECTION_STRING],
        CONNECTION_STRING,
        f'["{CONNECTION_STRING}"',
        "offsite:a,other,pass=hunter2:b",
        ["offsite,pass=hunter2:bucket"],
        ["sftp://ann:hunter2@host/folder"],
        [{CONNECTION_STRING: None}],
        {CONNECTION_STRING: None},
    ],
)
def test_credentials_are_refused_and_not_repeated(value: t.Any) -> None:
    errors = place_errors(value)
    assert errors
    assert "hunter2" not in str(errors)


@pytest.mark.slow
def test_site_refuses_a_connection_string_before_it_connects_to_a_host(tmp_path: pathlib.Path) -> None:
    variables = {"ansible_connection": "local", "sso_snapshot_places": [CONNECTION_STRING]}
    (tmp_path / "hosts.json").write_text(json.dumps({"sso_servers": {"hosts": {"m1": variables}}}))
    command = [sys.executable, "-m", "ansible", "playbook", "-i", "hosts.json", "--check", "-vvv", "holdfast.sso.control_node"]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert done.returncode != 0
    assert "sso_snapshot_places[0] is neither" in done.stdout
    assert "hunter2" not in done.stdout + done.stderr
