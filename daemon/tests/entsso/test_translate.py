"""How applications, settings and mappings of Enterprise Single Sign-On ("the original") are translated, and which are refused, with
a solution.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

import pytest

from ssod.entsso.accounts import is_sample_placeholder, normalize_windows_account
from ssod.entsso.merge import ImportOptions, MergedEntssoFiles, merge_entsso_files
from ssod.entsso.model import Application, EntssoSetting, EntssoUserMapping, ParsedEntssoFile
from ssod.entsso.names import assign_unique_names
from ssod.entsso.principals import TranslatedMappingsAndRoles, find_windows_account_uses, translate_mappings_and_roles
from ssod.entsso.translate import DesiredApplication, translate_entsso_application

PRINCIPALS = {"d\\crew": ("group:crew",), "d\\pilots": ("group:pilots", "user:eve"), "d\\gone": (), "d\\mira": ("user:mira",)}
ID = EntssoSetting("User ID", 0, False)
PIN = EntssoSetting("Pin Code", 1)


def resolve(account: str) -> tuple[str, ...] | None:
    return PRINCIPALS.get(normalize_windows_account(account))


def translate(application: Application, *unmasked: str, minutes: int | None = None) -> DesiredApplication:
    translation, problems = translate_entsso_application("Quay", application, resolve, frozenset(unmasked), minutes)
    assert problems == []
    return translation


def merge(
    *applications: Application, mappings: tuple[EntssoUserMapping, ...] = (), existing: tuple[str, ...] = (), **expected: object
) -> MergedEntssoFiles:
    return merge_entsso_files([("", ParsedEntssoFile("", applications, mappings))], ImportOptions(**expected), existing)  # type: ignore[arg-type]


def translate_mappings(
    *mappings: EntssoUserMapping, kind: str = "individual", users: tuple[str, ...] = ()
) -> TranslatedMappingsAndRoles:
    return translate_mappings_and_roles(merge(Application("Quay", users=users), mappings=mappings), {"Quay": kind}, resolve)


def test_first_field_is_left_out_unless_it_has_a_value() -> None:
    """In the original, the first field describes the external account."""
    assert [(each.name, each.label, each.masked) for each in translate(Application("Quay", (ID, PIN))).fields] == [
        ("Pin_Code", "Pin Code", None)
    ]
    store = Application("Quay", (EntssoSetting("Host", 0, False, "h"), PIN), flags={"configstoreapp": True})
    translation = translate(store, "pin code")
    assert [(each.name, each.masked) for each in translation.fields] == [("Host", False), ("Pin_Code", False)]
    assert (translation.configs, translation.empty_fields) == ({"ConfigProperties": {"Host": "h"}}, ("Pin_Code",))


def test_credentials_with_the_same_label_stay_separate() -> None:
    """The first field is no credential, so its label is ignored when equal labels are numbered. A later file with the same fields
    adds no field.
    """
    application = Application("Quay", (EntssoSetting("Pin", 0), EntssoSetting("Pin", 1, True), EntssoSetting("Pin", 2, False)))
    for given in ([application], [application, application]):
        (together,) = merge(*given).applications.values()
        assert [(each.name, each.label, each.masked) for each in translate(together).fields] == [
            ("Pin", "Pin", True),
            ("Pin_2", "Pin 2", False),
        ]
    three = Application("Quay", (EntssoSetting("Pin", 1), EntssoSetting("Pin", 2), EntssoSetting("Pin 2", 3)))
    assert [each.label for each in translate(*merge(three).applications.values()).fields] == ["Pin", "Pin 3", "Pin 2"]


@pytest.mark.parametrize("label", ["dummy", "(unused)", "me@example.com"])
def test_meaningless_first_field_is_left_out(label: str) -> None:
    """Some tools create such a field, because the first one must not be masked."""
    fields = translate(Application("Quay", (EntssoSetting(label, 0), PIN), flags={"configstoreapp": True})).fields
    assert [each.name for each in fields] == ["Pin_Code"]


@pytest.mark.parametrize(
    ("flags", "kind"),
    [({}, "individual"), ({"groupapp": True}, "group"), ({"groupapp": True, "configstoreapp": True}, "config_store")],
)
def test_application_type_depends_on_the_flags(flags: Mapping[str, bool], kind: str) -> None:
    assert translate(Application("Quay", flags=flags)).type == kind


@pytest.mark.parametrize(
    "store",
    [
        Application("Quay", (PIN,), flags={"configstoreapp": True, "windowsinitiatedsso": False}),
        Application("Quay", (PIN,), windows_account="D\\svc", flags={"configstoreapp": True}),
    ],
)
def test_a_configuration_store_ignores_the_log_on_flags(store: Application) -> None:
    assert translate(store).type == "config_store"


@dataclass(frozen=True)
class Stored:
    type: str
    users: tuple[str, ...] = ("group:crew",)
    administrators: tuple[str, ...] = ()


@pytest.mark.parametrize(
    ("present", "flags", "kind"),
    [
        ("group", {}, "group"),
        ("config_store", {"groupapp": False}, "config_store"),
        ("group", {"groupapp": False}, "individual"),
        ("individual", {"groupapp": True}, "group"),
    ],
)
def test_an_update_keeps_the_type_that_it_does_not_name(present: str, flags: Mapping[str, bool], kind: str) -> None:
    """The manual's file for `ssomanage -updateapps` has no type, because the type never changes."""
    update = Application("Quay", description="new", flags=flags)
    assert translate_entsso_application("Quay", update, resolve, frozenset(), None, Stored(present))[0].type == kind


def test_an_update_enables_an_application_that_has_users() -> None:
    update = Application("Quay", flags={"enableapp": True})
    translation, _ = translate_entsso_application("Quay", update, resolve, frozenset(), None, Stored("individual"))
    assert (translation.enabled, translation.notes) == (True, ())
    assert translate_entsso_application("Quay", update, resolve, frozenset(), None, Stored("individual", ()))[0].enabled is None


def test_flags_are_translated_and_unsupported_ones_reported() -> None:
    flags = {
        "allowtickets": True,
        "validatetickets": False,
        "disablecredcache": True,
        "apptickettimeout": 5,
        "timeouttickets": False,
    }
    translation = translate(Application("Quay", flags={**flags, "brandnew": True}))
    assert translation.flags == {
        "tickets_allowed": True,
        "tickets_validated": False,
        "credential_cache": False,
        "ticket_timeout": 300,
    }
    assert [note.split(":")[0] for note in translation.notes if "file names no users" not in note] == [
        "timeoutTickets=no",
        "brandnew is not known, and is left out",
    ]
    assert translate(Application("Quay", flags={"allowtickets": True}), minutes=5000).flags["ticket_timeout"] == 86_400


def test_an_application_is_enabled_only_if_somebody_may_use_it() -> None:
    flags = {"enableapp": True}
    assert translate(Application("Quay", users=("D\\Crew", "D\\Pilots"), flags=flags)).enabled is True
    assert translate(Application("Quay", users=("D\\Gone",), administrators=("D\\Crew",), flags=flags)).enabled is None
    store = Application("Quay", administrators=("D\\Crew",), flags=flags | {"configstoreapp": True})
    assert translate(store).enabled is True
    assert (
        translate(
            Application("Quay", users=("D\\Crew",), administrators=("D\\Crew",), flags={"adminaccountsame": True})
        ).administrators
        == ()
    )


@pytest.mark.parametrize(
    ("application", "reason"),
    [
        (Application("Quay", windows_account="D\\svc"), "gives external users a Windows log-on"),
        (Application("Quay", flags={"windowsinitiatedsso": False}), "gives external users a Windows log-on"),
        (Application("Quay", users=("DomainName\\Users",)), "DomainName\\Users is a placeholder"),
        (Application("Quay", tuple(EntssoSetting(f"f{n}", n) for n in range(1, 1002))), "has 1001 fields"),
        (Application("Quay", description="x" * 4097), "its description has 4,097 characters"),
        (Application("Quay", (EntssoSetting("x" * 257, 1),)), "the label of a field has 257 characters"),
        (Application("Quay", (EntssoSetting("Pin", 1, value="x" * 1_048_577),)), "the value of Pin has 1,048,577 characters"),
    ],
)
def test_unsupported_application_is_refused_with_the_reason(application: Application, reason: str) -> None:
    _, (problem,) = translate_entsso_application("Quay", application, resolve, frozenset(), None)
    assert reason in problem


def test_placeholders_are_distinguished_from_accounts() -> None:
    assert all(map(is_sample_placeholder, ("DOMAINNAME\\a", "$(COMPUTER)", "YourDomain\\x", "%COMPUTERNAME%\\x")))
    assert not any(map(is_sample_placeholder, ("DOMAIN\\Group With Spaces", "Integration Users", "CORP\\svc$")))


def test_each_label_gets_a_unique_name() -> None:
    labels = ["a b", "a_b", "Größe", "密码", "Client No.", "x" * 200]
    names = assign_unique_names(labels)
    assert len(set(names.values())) == len(labels)
    assert [names[label] for label in labels[:5]] == ["a_b_2", "a_b", "Grosse", "field_3", "Client_No"]
    assert len(names["x" * 200]) == 128


def test_names_that_differ_only_in_case_are_reported_with_a_solution() -> None:
    both = Application("Quay"), Application("QUAY")
    assert merge(*both).problems == [
        "QUAY and Quay are one application in Enterprise Single Sign-On, but would be two here: add --name QUAY=Quay"
    ]
    together = merge(*both, renamed={"QUAY": "Quay"})
    assert (list(together.applications), together.problems) == (["Quay"], [])
    assert "add --name Quay=quay" in merge(both[0], existing=("quay",)).problems[0]
    assert merge(both[0], existing=("quay", "Quay")).problems == []


def test_later_file_updates_the_application_of_an_earlier_one() -> None:
    """Two different values for the same field are reported as a problem."""
    later = Application("Quay", description="new", flags={"enableapp": True})
    (application,) = merge(Application("Quay", (PIN,), "old", "c", flags={"groupapp": True}), later).applications.values()
    assert (application.description, application.contact, application.settings) == ("new", "c", (PIN,))
    assert application.flags == {"enableapp": True, "groupapp": True}
    one, other = (Application("Quay", (EntssoSetting("A", value=value),)) for value in "12")
    assert merge(one, other).problems == ["Quay: A has two different values: remove one of them"]


@pytest.mark.parametrize("names", [("My App", "My_App"), ("My_App", "My App")])
def test_two_applications_do_not_become_one(names: tuple[str, str]) -> None:
    """Otherwise, the users of one would get the values of the other."""
    both = [Application(name) for name in names]
    (problem,) = merge(*both).problems
    assert problem.endswith("would both be My_App here: add --name 'My App'=APP")
    assert set(merge(*both, renamed={"My App": "Pier"}).applications) == {"My_App", "Pier"}
    assert merge(*both, renamed={"My App": "My_App"}).problems == []


def test_options_accept_the_application_name_that_messages_show() -> None:
    """Otherwise a message could propose an option that is then refused."""
    host = Application("Host App", windows_account="D\\svc")
    mapping = EntssoUserMapping("D\\Mira", "host app", "m")
    (name,) = merge(host).applications
    left_out = merge(host, mappings=(mapping,), excluded=frozenset({name}))
    assert (left_out.applications, left_out.problems, list(find_windows_account_uses(left_out))) == ({}, [], [])
    assert list(merge(host, renamed={name: "Quay"}).applications) == ["Quay"]
    (problem,) = translate_mappings(EntssoUserMapping("D\\Mira", "Pier 7", "m")).problems
    assert problem.endswith("--without 'Pier 7'")


def test_application_without_a_name_gets_the_given_one() -> None:
    nameless = Application("")
    assert list(merge(nameless, name="Quay").applications) == ["Quay"]
    assert list(merge(nameless, Application("Pier"), name="Quay").applications) == ["Quay", "Pier"]
    assert "add --name APP" in merge(nameless).problems[0]
    assert "--name OLD=NEW" in merge(Application("A"), Application("B"), name="Quay").problems[0]
    assert list(merge(Application("TIBCO EMS App")).applications) == ["TIBCO_EMS_App"]


def test_name_option_applies_to_btdf_settings_rather_than_to_an_export() -> None:
    settings, export = ParsedEntssoFile("", (Application(""),)), ParsedEntssoFile("", (Application("", (PIN,)),))
    named = merge_entsso_files([("", settings), ("Pier", export)], ImportOptions("Quay"))
    assert (list(named.applications), named.problems) == (["Quay", "Pier"], [])


def test_settings_of_two_btdf_files_do_not_become_one_application() -> None:
    (problem,) = merge(Application("", (PIN,)), Application("", (ID,)), name="Quay").problems
    assert "import each of them by itself" in problem


def test_mapping_finds_its_account_and_application_in_any_case() -> None:
    """A mapping that represents a configuration belongs to no person, and is only mentioned."""
    result = translate_mappings(
        EntssoUserMapping("d\\MIRA", "QUAY", "0042"), EntssoUserMapping("$ConfigStore$\\{1}", "Quay", "{1}")
    )
    assert result.mappings == [("Quay", "user:mira", "0042", 0)]
    assert result.notes == ["Quay: 1 of the mappings is a configuration, not a person's mapping"]


def test_every_setting_of_the_system_is_a_role_or_a_note() -> None:
    system = {"ssoadminaccount": "D\\Crew", "tickettimeout": "5", "credcachetimeout": "60", "ssoadminacount": "D\\Crew"}
    result = translate_mappings_and_roles(
        merge_entsso_files([("", ParsedEntssoFile("", system=system))], ImportOptions()), {}, resolve
    )
    assert result.roles == {"sso_administrator": ("group:crew",)}
    assert [each.split()[0] for each in result.notes] == ["ticketTimeout:", "credCacheTimeout:", "ssoadminacount"]


def test_group_mappings_have_the_order_of_the_users() -> None:
    mappings = (EntssoUserMapping("D\\Mira", "Quay", "m"), EntssoUserMapping("D\\Crew", "Quay", "c"))
    result = translate_mappings(*mappings, kind="group", users=("D\\Crew", "D\\Mira"))
    assert [(each.principal, each.position) for each in result.mappings] == [("user:mira", 1), ("group:crew", 0)]


def test_the_mappings_of_a_group_are_in_the_same_order_if_they_are_imported_later() -> None:
    """Otherwise, a member of two groups would get the credentials of the wrong one."""
    later = merge(
        mappings=(EntssoUserMapping("D\\Mira", "quay", "m"), EntssoUserMapping("D\\Crew", "Quay", "c")), existing=("Quay",)
    )
    result = translate_mappings_and_roles(later, {"Quay": "group"}, resolve, {"Quay": ["group:crew", "user:mira"]})
    assert [(each.principal, each.position) for each in result.mappings] == [("user:mira", 1), ("group:crew", 0)]


@pytest.mark.parametrize(
    ("mappings", "reason"),
    [
        ([("D\\Mira", "Quay", "a"), ("D\\Mira", "Quay", "b")], "user:mira has two external accounts"),
        ([("D\\Crew", "Quay", "a")], "maps user:NAME and certificate:NAME"),
        ([("D\\Pilots", "Quay", "a")], "more than one principal"),
        ([("D\\Mira", "Quay", "")], "no externalUserId"),
        ([("D\\Mira", "Quay", "x" * 513)], "its externalUserId has more than 512 characters"),
        ([("D\\Mira", "Pier", "a")], "Pier has 1 of the mappings"),
    ],
)
def test_unsupported_mapping_is_reported_with_the_reason(mappings: list[tuple[str, str, str]], reason: str) -> None:
    (problem,) = translate_mappings(*(EntssoUserMapping(*each) for each in mappings)).problems
    assert reason in problem


def test_only_accounts_that_are_needed_are_listed() -> None:
    """Excluded applications need none. With adminAccountSame, an application has no administrators of its own."""
    mappings = (EntssoUserMapping("D\\Mira", "pier", "a"),)
    application = Application("Quay", users=("D\\Crew",), administrators=("D\\A",), flags={"adminaccountsame": True})
    result = merge(application, mappings=mappings, excluded=frozenset({"Pier"}))
    assert (list(find_windows_account_uses(result)), result.problems) == ([("D\\Crew", "users of Quay")], [])
