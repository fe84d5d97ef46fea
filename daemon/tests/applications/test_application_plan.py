"""The plan for a change to an application describes its effects before the change is made."""

from __future__ import annotations

from typing import Any

import pytest

from ssod.applications.plan import ApplicationSpec, plan_application_change, unusable_application_reasons
from ssod.db.records import Application, ApplicationUsage, ApplicationUsageCounts
from ssod.schemas.applications import ApplicationType, Field, Flags, Plan

FIELDS = (Field("host"), Field("password", masked=True))
APP = Application("app", "d", "c", True, ("group:owners",), ("group:users",), FIELDS, 3)
NO_USAGE = ApplicationUsage(ApplicationUsageCounts(0, 0, 0), {})


def test_new_application_is_disabled_by_default() -> None:
    desired = ApplicationSpec("new", "", "", (), (), (), None, None, {}).apply_to(None)
    assert desired == Application("new", "", "", False, (), (), (), 0)
    assert plan_application_change(None, desired, NO_USAGE) == Plan(
        changes=["application new of the type config_store is created, disabled"], destroys=[]
    )


def test_omitted_settings_stay_unchanged() -> None:
    """This includes `enabled`, the type, and each flag."""
    before = APP._replace(type=ApplicationType.GROUP, flags=Flags(tickets_allowed=True, ticket_timeout=60))
    desired = ApplicationSpec("app", "d", "c", APP.administrators, APP.users, FIELDS, None, None, {"ticket_timeout": 90}).apply_to(
        before
    )
    assert desired == before._replace(flags=Flags(tickets_allowed=True, ticket_timeout=90))


def test_order_and_duplicates_of_users_do_not_matter() -> None:
    before = APP._replace(users=("user:a", "user:b"))
    desired = ApplicationSpec("app", "d", "c", APP.administrators, ("user:b", "user:a", "user:b"), FIELDS, None, None, {})
    assert desired.apply_to(before) == before
    assert plan_application_change(before, before, NO_USAGE) == Plan(changes=[], destroys=[])


@pytest.mark.parametrize(
    ("changed", "expected"),
    [
        ({"description": "x"}, "the description changes"),
        ({"contact": "x"}, "the contact changes"),
        ({"enabled": False}, "it is disabled"),
        ({"type": ApplicationType.GROUP}, "the type changes from config_store to group"),
        ({"users": ("group:users", "user:a")}, "user:a is added to the users"),
        ({"administrators": ()}, "group:owners is removed from the administrators"),
        ({"fields": (*FIELDS, Field("port"))}, "field port is added"),
        ({"fields": (*FIELDS, Field("pin", masked=True))}, "field pin is added, masked"),
        ({"fields": FIELDS[:1]}, "field password is removed"),
        ({"fields": (Field("host", masked=True), FIELDS[1])}, "field host is masked"),
        (
            {"fields": (FIELDS[0], Field("password"))},
            "field password is unmasked: its values are shown to everybody who may read the configuration",
        ),
        ({"fields": (Field("host", label="Host"), FIELDS[1])}, "the label of field host changes"),
        ({"fields": FIELDS[::-1]}, "the order of the fields changes"),
        ({"flags": Flags(tickets_allowed=True)}, "tickets_allowed changes from false to true"),
        ({"flags": Flags(ticket_timeout=60)}, "ticket_timeout changes from 120 to 60"),
    ],
)
def test_plan_describes_each_change(changed: dict[str, Any], expected: str) -> None:
    """Each change has one sentence. Without stored data, no loss is reported."""
    assert plan_application_change(APP, APP._replace(**changed), NO_USAGE) == Plan(changes=[expected], destroys=[])


def test_plan_counts_the_data_lost_with_a_removed_field() -> None:
    usage = ApplicationUsage(ApplicationUsageCounts(9, 9, 9), {"password": ApplicationUsageCounts(1, 2, 0)})
    expected = plan_application_change(APP, APP._replace(fields=FIELDS[:1]), usage)
    assert expected.destroys == ["field password is deleted from 1 configuration", "field password is deleted from 2 mappings"]


def test_plan_counts_the_data_lost_with_a_type_change() -> None:
    expected = plan_application_change(
        APP, APP._replace(type=ApplicationType.GROUP), ApplicationUsage(ApplicationUsageCounts(3, 0, 1), {})
    )
    assert expected.destroys == ["3 configurations are deleted", "1 unit credential is deleted"]


@pytest.mark.parametrize("type_", ApplicationType)
def test_an_application_that_nobody_may_use_is_incomplete(type_: ApplicationType) -> None:
    """An application for configurations needs at least administrators. One for credentials needs users, because only they can read
    credentials.
    """
    nobody = APP._replace(type=type_, users=(), administrators=())
    assert len(unusable_application_reasons(nobody)) == 1
    assert bool(unusable_application_reasons(nobody._replace(administrators=("group:a",)))) == (
        type_ is not ApplicationType.CONFIG_STORE
    )
    assert unusable_application_reasons(nobody._replace(users=("group:a",))) == []
