"""`ssoctl check` reads a configuration as the daemon does, and reports every problem."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
from ssoctl_harness import Ssoctl
from ssoctl_samples import VALID_CONFIG

from ssod.config import find_config_warnings, read_config_file

CANARY = "canary-11aa-password"


@pytest.fixture
def file(tmp_path: Path) -> Path:
    path = tmp_path / "ssod.toml"
    path.write_text(VALID_CONFIG.format(database=tmp_path / "sso.db").replace("sqlite://///", "sqlite:////"))
    return path


def test_check_accepts_a_valid_file(ssoctl: Ssoctl, file: Path) -> None:
    file.write_text(file.read_text().replace("group:sso-admins", "group:root"))
    result = ssoctl("check", file)
    assert (result.code, result.out, result.err) == (0, f"{file} is valid\n", "")


def test_check_warns_about_an_unknown_group(ssoctl: Ssoctl, file: Path) -> None:
    """The group's members would administer the server, but the group does not exist on this host."""
    result = ssoctl("check", file)
    assert result.code == 0
    assert "this host does not know group:sso-admins" in result.err


@pytest.mark.parametrize(
    ("right", "wrong", "expected"),
    [
        ('"m1.example:7443"', '"m1.example"', "server.address must be written as HOST:PORT"),
        ("m1.example:7443", "m1.example:74430", "server.address must be written as HOST:PORT, with a port up to 65535"),
        ("name = ", "name =\u00a0", "line 3, column 7); it has a NO-BREAK SPACE: type a plain one"),
        ('name = "m1"', "name = m1", "column 8): put text in quotes"),
        ('"m1"', "\u201cm1\u201d", "it has a LEFT DOUBLE QUOTATION MARK"),
        (
            "[access]",
            '[master]\npromotion = "auto"\n[access]',
            "master.promotion must be one of the allowed values: manual, automatic",
        ),
        ("[server]", "check_rights = false\n[server]", "check_rights: the check cannot be switched off; remove this line"),
    ],
)
def test_check_explains_each_mistake(ssoctl: Ssoctl, file: Path, right: str, wrong: str, expected: str) -> None:
    file.write_text(file.read_text().replace(right, wrong, 1))
    result = ssoctl("check", file)
    assert (result.code, expected in result.err) == (2, True), result.err


def test_check_accepts_the_key_that_a_downgrade_needs(ssoctl: Ssoctl, file: Path) -> None:
    file.write_text("check_rights = true\n" + file.read_text())
    assert ssoctl("check", file).code == 0


def test_check_reports_every_problem_without_the_password(ssoctl: Ssoctl, file: Path) -> None:
    text = file.read_text().replace("group:sso-admins", "sso-admins")
    text = text.replace("sqlite://", f"postgresql+psycopg://ssod:{CANARY}@db/")
    file.write_text(text)
    result = ssoctl("check", file)
    assert result.code == 2
    assert result.err.count("\n  - ") == 3
    assert all(word in result.err for word in ("sslmode=verify-full", "holds a password", "access.sso_administrators"))
    assert CANARY not in result.err + result.out


def test_check_warns_of_a_password_in_the_query_of_the_url(ssoctl: Ssoctl, file: Path) -> None:
    """This is only a warning, because an earlier version accepted such a configuration."""
    url = f"postgresql+psycopg://ssod@db/sso?sslmode=verify-full&password={CANARY}"
    file.write_text(re.sub('"sqlite:.*"', f'"{url}"', file.read_text()))
    result = ssoctl("check", file)
    assert (result.code, "database.url: it holds a password" in result.err) == (0, True), result.err
    assert CANARY not in result.err
    config = read_config_file(file)
    assert config.database.url == url
    assert CANARY not in str(find_config_warnings(config))


def test_check_warns_of_several_groups_in_one_text(ssoctl: Ssoctl, file: Path) -> None:
    """This is only a warning, because an earlier version accepted such a configuration."""
    file.write_text(file.read_text().replace("group:sso-admins", "group:a,group:b"))
    result = ssoctl("check", file)
    assert (result.code, 'in a list as ["group:a", "group:b"]' in result.err) == (0, True), result.err
    assert len(find_config_warnings(read_config_file(file))) == 1


@pytest.mark.parametrize("text", ["", "[server", "unknown = 1", '[server]\nname = 3\n[database]\nurl = ""'])
def test_check_refuses_invalid_configurations(ssoctl: Ssoctl, file: Path, text: str) -> None:
    file.write_text(text)
    result = ssoctl("check", file)
    assert result.code == 2
    assert "\n  - " in result.err


def test_check_refuses_a_missing_file(ssoctl: Ssoctl, tmp_path: Path) -> None:
    result = ssoctl("check", tmp_path / "absent")
    assert result.code == 2
    assert "absent" in result.err


@pytest.mark.parametrize("right", ["m1", "m1.example:7443"])
def test_check_refuses_a_line_end_in_a_name_or_address(ssoctl: Ssoctl, file: Path, right: str) -> None:
    """A name with a line end looks the same as the name without it, but is a different one."""
    file.write_text(file.read_text().replace(f'"{right}"', f'"{right}\\n"'))
    assert ssoctl("check", file).code == 2


def test_check_refuses_unsafe_automatic_promotion(ssoctl: Ssoctl, file: Path) -> None:
    """With a cluster, no standby may take over by itself. Without one, a standby must wait until the lost master cannot act any
    more.
    """
    file.write_text(f'{file.read_text()}[master]\npromotion = "automatic"\nmanaged_by = "cluster"\n')
    result = ssoctl("check", file)
    assert result.code == 2
    assert "master.promotion: the cluster decides which server is the master" in result.err
    file.write_text(file.read_text().replace('managed_by = "cluster"', "takeover_after = 5.9"))
    assert "takeover_after" in ssoctl("check", file).err


EVENTS = """
[events]
webhook = "https://pager.example.com:8443/holdfast?team=sso"
webhook_ca = "/etc/ssl/pager.pem"
program = "/usr/local/sbin/tell"
environment = "prod"
runbooks = "https://wiki.example.com/runbooks"
master_lost_after = 20
certificate_days = 30
secret_days = 180
"""


@pytest.mark.parametrize(
    ("right", "wrong", "expected"),
    [
        ("", "", None),
        (
            "https://pager.example.com:8443/holdfast?team=sso",
            "http://[::1]:9093/",
            "events.webhook_ca: it is for a webhook at https",
        ),
        ("https://pager", "ftp://pager", "events.webhook: write https://HOST/"),
        ("https://pager.example.com:8443", "https://", "events.webhook: write https://HOST/"),
        (":8443", ":99999", "events.webhook: write https://HOST/"),
        ("team=sso", "team=s o", "events.webhook: write https://HOST/"),
        ("https://pager", f"https://user:{CANARY}@pager", "events.webhook: it holds a password"),
        ("/usr/local/sbin/tell", "tell", "events.program: 'tell' is not an absolute path"),
        ("/etc/ssl/pager.pem", "pager.pem", "events.webhook_ca: 'pager.pem' is not an absolute path"),
        ("= 20", "= 5", "master_lost_after"),
        ("prod", "a\\nb", "environment"),
    ],
)
def test_check_validates_the_event_settings(ssoctl: Ssoctl, file: Path, right: str, wrong: str, expected: str | None) -> None:
    file.write_text(file.read_text() + EVENTS.replace(right, wrong, 1))
    result = ssoctl("check", file)
    assert (result.code, expected is None or expected in result.err) == (0 if expected is None else 2, True), result.err
    assert CANARY not in result.err


@pytest.mark.parametrize("listen", ["", "127.0.0.1:7480", "127.1.2.3:1", "[::1]:7480"])
def test_check_accepts_a_loopback_address_for_the_status_page(ssoctl: Ssoctl, file: Path, listen: str) -> None:
    file.write_text(f'{file.read_text()}[page]\nlisten = "{listen}"\n')
    assert ssoctl("check", file).code == 0


@pytest.mark.parametrize(
    "listen", ["0.0.0.0:7480", "10.0.0.1:7480", "[::]:7480", "[::ffff:127.0.0.1]:1", "localhost:7480", "127.0.0.1"]
)
def test_check_refuses_other_addresses_for_the_status_page(ssoctl: Ssoctl, file: Path, listen: str) -> None:
    """The page uses plain HTTP, so it must stay on this host. A name is refused, even `localhost`, because its address depends on a
    file or a name server.
    """
    file.write_text(f'{file.read_text()}[page]\nlisten = "{listen}"\n')
    result = ssoctl("check", file)
    assert result.code == 2
    assert "page" in result.err
