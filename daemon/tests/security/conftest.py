"""One environment for the tests of what SECURITY.md says about users, hosts and files."""

from __future__ import annotations

from collections.abc import Callable, Iterator

import pytest
from actors import Program
from databases import create_schema
from pki import Authority
from servers import OWN_GROUP, Fleet
from waiting import wait_for


@pytest.fixture(scope="module")
def environment(tmp_path_factory: pytest.TempPathFactory, authority: Authority) -> Iterator[Fleet]:
    """The user that runs the tests is an SSO administrator on the master m1, and has no role on the plain server s1."""
    root = tmp_path_factory.mktemp("security")
    fleet = Fleet(root, authority, f"sqlite:///{root}/sso.db")
    create_schema(fleet.url)
    fleet.add("m1", "s1", administrators=["certificate:boss"])
    try:
        fleet.make_ready()
        s1 = fleet["s1"]
        s1.stop()
        s1.config.write_text(s1.config.read_text().replace(f'"{OWN_GROUP}", ', ""))
        s1.start_until_ready()
        wait_for(lambda: s1.status()["can_encrypt"], "s1 can encrypt")
        yield fleet
    finally:
        fleet.stop()


@pytest.fixture(scope="module")
def program(environment: Fleet) -> Callable[[str], Program]:
    """Returns a caller of m1 with a certificate for this name."""
    return lambda name: Program(environment["m1"], name)
