"""`ssoctl config edit` stores what the person has typed, overwrites nobody's change, and leaves no file."""

from __future__ import annotations

import json
import shlex
import sys
from collections.abc import Callable
from pathlib import Path

import pytest
from api_requests import CANARY
from servers import Fleet, Server
from ssoctl_app import App, create_app
from waiting import wait_for

from ssod.cli.data import editor

# Each start records the file, and runs the next line of the shell, in which $1 is the file.
EDITOR = """number=$(ls "$NOTES" | wc -l); cp "$1" "$NOTES/$number"; echo "$1 $(stat -c %a "$1" "${1%/*}")" >"$NOTES/../place"
eval "$(sed -n "$((number + 1))p" "$NOTES/../rounds")"
"""
Edit = Callable[..., tuple[list[str], str]]


@pytest.fixture(scope="module")
def m1(shared_fleet: Callable[..., Fleet]) -> Server:
    return shared_fleet("m1")["m1"]


@pytest.fixture
def app(m1: Server) -> App:
    return create_app(m1)


@pytest.fixture
def edit(app: App, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Edit:
    (tmp_path / "editor").write_text(EDITOR)
    (notes := tmp_path / "notes").mkdir()
    monkeypatch.setenv("EDITOR", f"NOTES={notes} sh {tmp_path}/editor")

    def edit(*rounds: str, code: int = 0, name: str = "prod") -> tuple[list[str], str]:
        """The text that each round has shown, and the output."""
        (tmp_path / "rounds").write_text("\n".join(rounds))
        printed = "".join(app.ssoctl(f"config edit APP {name}", code))
        path, *modes = (tmp_path / "place").read_text().split()
        assert modes == ["600", "700"]
        wait_for(lambda: not Path(path).parent.exists(), "the file is gone")
        return [each.read_text() for each in sorted(notes.iterdir())], printed

    return edit


def put_meanwhile(app: App, tmp_path: Path, values: dict[str, str]) -> str:
    (tmp_path / "other.json").write_text(json.dumps(values))
    command = ["--socket", app.server.socket, "config", "put", app.name, "prod", str(tmp_path / "other.json"), "--yes"]
    return shlex.join([sys.executable, "-m", "ssod.cli", *command])


def test_numbers_and_truth_values_stay_text(app: App, edit: Edit) -> None:
    edit("printf 'host: yes\\npassword: 012345' >\"$1\"", name="new")
    assert app.values("new") == {"host": "yes", "password": "012345"}


def test_editor_that_does_not_wait_gets_a_hint(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str], tmp_path: Path
) -> None:
    monkeypatch.setenv("EDITOR", "true")
    monkeypatch.setattr(editor, "MIN_EDIT_SECONDS", float("inf"))
    editor.Editor(tmp_path / "file").edit(b"text")
    assert "code --wait" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("action", "code"), [("true", 0), (': >"$1"', 1), ('echo host: x >"$1"; exit 1', 1), ("kill -9 $(ps -o ppid= $PPID)", -9)]
)
def test_unchanged_or_cancelled_edit_stores_nothing(app: App, edit: Edit, action: str, code: int) -> None:
    assert CANARY in edit(action, code=code)[0][0]
    assert app.values() == {"host": "db1", "password": CANARY}


def test_mistake_and_refusal_reopen_the_text(app: App, edit: Edit) -> None:
    shown, _ = edit("sed -i 's/db1/a #1/' \"$1\"", 'sed -i "s/^host.*/hots: \'a #1\'/" "$1"', 'sed -i s/^hots/host/ "$1"')
    assert "NOT STORED: line 4: the value of host ends before a #" in shown[1] and shown[1].splitlines()[3] == "host: a #1"
    assert "NOT STORED" in shown[2] and "hots: 'a #1'" in shown[2]
    assert app.values() == {"host": "a #1", "password": CANARY}


def test_change_of_another_field_is_shown_and_kept(app: App, edit: Edit, tmp_path: Path) -> None:
    other = put_meanwhile(app, tmp_path, {"host": "db1", "password": "theirs"})
    shown, _ = edit(f'sed -i s/db1/ours/ "$1"; {other}', "true")
    assert "password has their change" in shown[1]
    assert app.values() == {"host": "ours", "password": "theirs"}


def test_configuration_that_is_deleted_meanwhile_stays_deleted(app: App, edit: Edit) -> None:
    delete = shlex.join(
        [sys.executable, "-m", "ssod.cli", "--socket", app.server.socket, "config", "delete", app.name, "prod", "--yes"]
    )
    shown, printed = edit(f'sed -i s/db1/ours/ "$1"; {delete}', "true", code=1)
    assert len(shown) == 1 and "somebody has deleted APP/prod meanwhile" in printed
    app.ssoctl("config get APP prod", 4)


def test_change_of_the_same_field_needs_a_choice(app: App, edit: Edit, tmp_path: Path) -> None:
    other = put_meanwhile(app, tmp_path, {"host": "theirs", "password": CANARY})
    shown, printed = edit(f'sed -i s/db1/ours/ "$1"; {other}', "true", "true", code=2)
    assert "host: ours\nhost: theirs\n" in shown[1] and "host is there twice" in printed
    assert app.values() == {"host": "theirs", "password": CANARY}
