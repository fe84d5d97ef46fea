# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module original_import runs ssoctl, and returns its plan."""

from __future__ import annotations

import json
import pathlib
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.modules import original_import as module
from ansible_collections.holdfast.sso.tests.unit.support.rig import Outcome

REPORT = {"changes": 2, "equal": 1, "plan": ["Quay: new, group, disabled"], "tables": ["/t/Quay.csv"]}


@pytest.fixture
def run(tmp_path: pathlib.Path, capsys: pytest.CaptureFixture[str]) -> t.Callable[..., Outcome]:
    """Run the module with a program that writes its arguments to `asked` and prints `answer`."""
    from ansible.module_utils.testing import patch_module_args

    def run(answer: dict[str, t.Any] | None = None, *, check: bool = False, **options: t.Any) -> Outcome:
        program = tmp_path / "ssoctl"
        end = f"echo '{json.dumps(answer)}'; echo 'ssoctl: warning: w' >&2" if answer else "echo 'ssoctl: no' >&2; exit 2"
        program.write_text(f"#!/bin/sh\nprintf '%s\\n' \"$@\" >{tmp_path}/asked\n{end}\n")
        program.chmod(0o700)
        arguments = {"files": ["/f/a.xml", "/f/-b.sso"], "ssoctl": str(program), "_ansible_check_mode": check, "_ansible_diff": True}
        with patch_module_args({**arguments, **options}), pytest.raises(SystemExit) as end_of_module:
            module.main()
        return Outcome(capsys.readouterr().out, int(end_of_module.value.code or 0))

    return run


def test_result_and_diff_contain_the_plan(run: t.Callable[..., Outcome], tmp_path: pathlib.Path) -> None:
    result = run(REPORT, replace=True, accounts="/a.yml", passphrase_file="/p", name=["A=B"], open=["Host"])
    assert result.changed
    assert (result["plan"], result["tables"], result["diff"]) == (REPORT["plan"], REPORT["tables"], {"prepared": "Quay: new, group, disabled\n"})
    assert (tmp_path / "asked").read_text().split() == [
        *("original", "import", "--json", "--accounts=/a.yml", "--name=A=B", "--open=Host", "--passphrase-file=/p", "--replace"),
        *("--", "/f/a.xml", "/f/-b.sso"),
    ]


def test_lists_may_be_text_with_spaces(run: t.Callable[..., Outcome], tmp_path: pathlib.Path) -> None:
    run(REPORT, files="/a.xml, /b.xml", open="Host, Port")
    assert (tmp_path / "asked").read_text().splitlines()[3:] == ["--open=Host", "--open=Port", "--", "/a.xml", "/b.xml"]


def test_check_mode_runs_ssoctl_with_dry_run(run: t.Callable[..., Outcome], tmp_path: pathlib.Path) -> None:
    assert run(REPORT, check=True).changed
    assert "--dry-run" in (tmp_path / "asked").read_text().split()
    assert not run({**REPORT, "changes": 0}).changed


def test_error_of_ssoctl_is_returned_unchanged(run: t.Callable[..., Outcome]) -> None:
    refused = run()
    assert (refused.failed, refused["msg"]) == (True, "ssoctl: no")


def test_placeholders_are_accepted_on_request(run: t.Callable[..., Outcome], tmp_path: pathlib.Path) -> None:
    run(REPORT, accept_placeholders=True)
    assert "--accept-placeholders" in (tmp_path / "asked").read_text().split()
