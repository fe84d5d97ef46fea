"""A new ssod.toml is tried with real ports and a real database."""

import socket
from pathlib import Path

import msgspec
from postgres import free_port

from ssod.config import Config
from ssod.daemon.config_trial import find_problems


def config(listen: str = "127.0.0.1:7443", url: str = "sqlite:///sso.db", password_file: str | None = None) -> Config:
    server, database = {"name": "m1", "address": "m1:7443", "listen": listen}, {"url": url, "password_file": password_file}
    return msgspec.convert({"server": server, "database": database, "access": {"sso_administrators": ["user:root"]}}, Config)


def test_port_of_another_program_is_refused_but_not_the_own_one() -> None:
    with socket.create_server(("127.0.0.1", 0)) as taken:
        port = taken.getsockname()[1]
        (problem,) = find_problems(config(f"127.0.0.1:{port}"), config())
        assert problem.startswith(f"ssod cannot listen at 127.0.0.1:{port}: Address already in use")
        assert list(find_problems(config(f"127.0.0.1:{port}"), config(f"0.0.0.0:{port}"))) == []


def test_address_of_another_host_is_refused() -> None:
    (problem,) = find_problems(config("203.0.113.77:7443"), config())
    assert "Cannot assign requested address" in problem


def test_database_that_answers_is_accepted_and_no_file_is_made(empty_url: str, tmp_path: Path) -> None:
    assert list(find_problems(config(url=empty_url), config())) == []
    assert not (tmp_path / "sso.db").exists()


def test_silent_database_is_refused_only_if_it_is_new() -> None:
    silent = config(url=f"postgresql+psycopg://ssod@127.0.0.1:{free_port()}/sso")
    (problem,) = find_problems(silent, config())
    assert problem.startswith("the SSO database cannot be used")
    assert list(find_problems(silent, silent)) == []


def test_missing_password_file_is_named(tmp_path: Path) -> None:
    url = f"postgresql+psycopg://ssod@127.0.0.1:{free_port()}/sso"
    (problem,) = find_problems(config(url=url, password_file=f"{tmp_path}/missing"), config(url=url))
    assert f"{tmp_path}/missing" in problem
