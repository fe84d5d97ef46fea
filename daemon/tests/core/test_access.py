"""Tests the complete table of rights, cell by cell."""

from __future__ import annotations

import itertools
from pathlib import Path

import pytest

from ssod.core.access import (
    ROLES_BY_RIGHT,
    Caller,
    Role,
    RoleGrants,
    check_principal,
    effective_roles,
    reject_joined_principals,
    require_right,
)
from ssod.errors import Forbidden, InvalidValue

# One letter for each role, in the order of Role: SSO administrator, affiliate administrator, application administrator, application
# user, auditor (r, because an auditor reads).
TABLE = {
    "encrypt": "SAau-",
    "decrypt": "SAau-",
    "list configuration": "SAaur",
    "read configuration": "SAau-",
    "reveal configuration": "SAau-",
    "change configuration": "SAa--",
    "read history": "SAa-r",
    "read old versions": "SAa--",
    "read application": "SAaur",
    "change application": "SA---",
    "change application users": "SAa--",
    "list mappings": "SAa-r",
    "read mapping": "SAa-r",
    "manage mappings": "SAa--",
    "manage own mapping": "---u-",
    "look up own credentials": "---u-",
    "issue ticket": "---u-",
    "redeem ticket": "SAa--",
    "manage unit credentials": "SAa--",
    "read roles": "SA--r",
    "manage roles": "S----",
    "enable SSO": "S----",
    "read audit": "S---r",
    "export store": "S----",
    "import store": "S----",
    "manage secret": "S----",
    "manage master": "S----",
    "manage servers": "S----",
}
CELLS = [
    pytest.param(act, role, letter != "-", id=f"{act}-{role}")
    for act, letters in TABLE.items()
    for role, letter in zip(Role, letters, strict=True)
]

GRANTS = RoleGrants(frozenset({"group:admins", "certificate:ops"}), frozenset({"group:affiliates"}), frozenset({"user:eve"}))


def caller(*principals: str) -> Caller:
    return Caller("user:somebody", frozenset(principals))


def test_expected_table_covers_every_action() -> None:
    """A new action must also be added to this table."""
    assert ROLES_BY_RIGHT.keys() == TABLE.keys()


@pytest.mark.parametrize(("act", "role", "allowed"), CELLS)
def test_role_allows_exactly_the_actions_in_the_table(act: str, role: Role, allowed: bool) -> None:
    """A caller with only this role is allowed, or is refused with a list of the roles that are allowed."""
    if allowed:
        require_right(act, caller(), frozenset({role}))
        return
    with pytest.raises(Forbidden) as refusal:
        require_right(act, caller(), frozenset({role}), "something")
    assert "user:somebody" in refusal.value.detail
    assert "something" in refusal.value.detail
    assert all((each in refusal.value.detail) == (each in ROLES_BY_RIGHT[act]) for each in Role)


def test_documented_rights_match_the_code() -> None:
    """The table in docs/guide/access-control.md has the same cells, with the actions in the same order."""
    text = (Path(__file__).parents[3] / "docs" / "guide" / "access-control.md").read_text("utf-8")
    section = text.partition("## Rights")[2].partition("\n## ")[0]
    lines = [[cell.strip() for cell in line.strip("| ").split("|")] for line in section.splitlines() if line.startswith("|")]
    head, _, *rows = [line + [""] * (len(Role) + 1 - len(line)) for line in lines]
    assert head == ["act", *Role]
    assert {cell for row in rows for cell in row[1:]} == {"yes", ""}
    told = {act: {role for role, cell in zip(Role, cells, strict=True) if cell} for act, *cells in rows}
    assert list(told.items()) == list(ROLES_BY_RIGHT.items())


@pytest.mark.parametrize("act", ROLES_BY_RIGHT)
def test_caller_without_a_role_is_refused_every_action(act: str) -> None:
    with pytest.raises(Forbidden):
        require_right(act, caller(), frozenset())


@pytest.mark.parametrize("act", ROLES_BY_RIGHT)
def test_caller_with_several_roles_has_the_rights_of_all_of_them(act: str) -> None:
    for size in range(1, len(Role) + 1):
        for held in itertools.combinations(Role, size):
            allowed = bool(set(held) & ROLES_BY_RIGHT[act])
            try:
                require_right(act, caller(), frozenset(held))
                assert allowed
            except Forbidden:
                assert not allowed


@pytest.mark.parametrize(
    ("principals", "held"),
    [
        ([], set()),
        (["group:root"], set()),
        (["group:admins"], {Role.SSO_ADMINISTRATOR}),
        (["certificate:ops"], {Role.SSO_ADMINISTRATOR}),
        (["group:ops"], set()),
        (["certificate:admins"], set()),
        (["group:affiliates"], {Role.SSO_AFFILIATE_ADMINISTRATOR}),
        (["group:owners"], {Role.APPLICATION_ADMINISTRATOR}),
        (["certificate:job"], {Role.APPLICATION_USER}),
        (["group:admins", "group:owners", "certificate:job"], {*Role} - {Role.SSO_AFFILIATE_ADMINISTRATOR, Role.SSO_AUDITOR}),
        (["user:eve"], {Role.SSO_AUDITOR}),
        (["user:root", "group:eve"], set()),
        (["group:ADMINS"], set()),
        (["group:admin"], set()),
    ],
)
def test_caller_gets_the_roles_granted_to_its_principals(principals: list[str], held: set[Role]) -> None:
    """A grant applies to exactly one principal, by kind and name. root has no special rights."""
    assert effective_roles(caller(*principals), GRANTS, ("group:owners",), ("certificate:job",)) == held


def test_application_roles_do_not_count_outside_the_application() -> None:
    """If a request is not about an application, only the environment-wide roles count."""
    assert effective_roles(caller("group:owners"), GRANTS) == frozenset()


@pytest.mark.parametrize("principal", ["group:g", "user:alice", "certificate:web.example", "group:with space inside"])
def test_principal_may_be_a_group_a_user_or_a_certificate(principal: str) -> None:
    """All three kinds are accepted and returned unchanged."""
    assert check_principal(principal) == principal


@pytest.mark.parametrize(
    "principal", ["", "g", "group:", "certificate:", "user:", "unit:u", "GROUP:g", ":g", "group: g", "group:g ", "group:g\ng"]
)
def test_malformed_principal_is_refused(principal: str) -> None:
    """A principal with an unknown kind or without a name is refused when it is stored, and not only when it is used."""
    with pytest.raises(InvalidValue):
        check_principal(principal)


def test_a_principal_with_a_lost_backslash_is_explained() -> None:
    """JSON and TOML read "CORP\\tom" with a tab."""
    with pytest.raises(InvalidValue) as refusal:
        check_principal("user:CORP\tom")
    assert refusal.value.next_step == r"write \\ for a backslash"


@pytest.mark.parametrize("joined", ["group:a,group:b", "group:a; group:b", "group:a group:b"])
def test_several_principals_in_one_text_are_refused(joined: str) -> None:
    """No caller has such a name. The message shows the list to write."""
    reject_joined_principals(["group:a,b", "group:b"])
    with pytest.raises(InvalidValue) as refusal:
        reject_joined_principals(["group:a", joined])
    assert '["group:a", "group:b"]' in str(refusal.value.next_step)


@pytest.mark.parametrize(("granted", "shown"), [("BILLING.example.com", "billing.example.com"), ("a.example", "A.Example")])
def test_certificate_names_are_case_insensitive(granted: str, shown: str) -> None:
    """The name is a DNS name, so upper and lower case do not matter. They do for Unix users and groups."""
    caller = Caller(f"certificate:{shown}", frozenset({f"certificate:{shown}"}))
    assert effective_roles(caller, RoleGrants(), users=(f"certificate:{granted}",)) == {Role.APPLICATION_USER}
    assert effective_roles(Caller("user:a", frozenset({"user:a"})), RoleGrants(), users=("user:A",)) == frozenset()


def test_refused_certificate_is_told_the_command_that_gives_it_access() -> None:
    bob = Caller("certificate:bob", frozenset())
    for act, is_enough in (("read configuration", True), ("change configuration", False)):
        with pytest.raises(Forbidden) as refusal:
            require_right(act, bob, frozenset(), "application billing")
        assert ("ssoctl application users billing --add certificate:bob" in refusal.value.next_step) == is_enough
