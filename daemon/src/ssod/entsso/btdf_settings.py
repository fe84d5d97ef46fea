"""Reads the settings files of two tools for ENTSSO: BTDF and GT.BizTalk.SSO.AdminMMC."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace
from xml.etree.ElementTree import Element

from ssod.entsso.accounts import accounts_in
from ssod.entsso.lenient_xml import attributes_of, children_of, value_in
from ssod.entsso.model import Application, BadFile, Found, Setting
from ssod.entsso.ssomanage_xml import truth_of

KIND = "settings of BTDF"
KIND_OF_APP_CONFIG = "export of GT.BizTalk.SSO.AdminMMC"
# The settings that contain the users and the administrators of an application, and BTDF's defaults for them.
_USERS, _DEFAULT_USERS = "ssoappusergroup", "BizTalk Application Users"
_ADMINISTRATORS, _DEFAULT_ADMINISTRATORS = "ssoappadmingroup", "BizTalk Server Administrators"


def read(root: Element) -> Found:
    """Read the settings of BTDF. Raises BadFile."""
    properties = []
    for number, each in enumerate(children_of(root, "property"), 1):
        name = attributes_of(each).get("name", "").strip()
        if not name:
            raise BadFile(f"property {number} has no name")
        properties.append((name, value_in(each, f"property {name}")))
    return Found(KIND, (application_of(properties),))


def application_of(properties: Iterable[tuple[str, str | None]]) -> Application:
    """The application that BTDF (BizTalk Deployment Framework) would create from these settings: it is enabled, and two of the
    settings name its users and administrators.
    """
    accounts = {_USERS: _DEFAULT_USERS, _ADMINISTRATORS: _DEFAULT_ADMINISTRATORS}
    settings = []
    for name, value in properties:
        if name.lower() not in accounts:
            settings.append(Setting(name, value=value))
        elif value:
            accounts[name.lower()] = value
    return Application(
        "",
        tuple(settings),
        users=accounts_in(accounts[_USERS]),
        administrators=accounts_in(accounts[_ADMINISTRATORS]),
        flags={"configstoreapp": True, "enableapp": True},
    )


def read_app_config(root: Element) -> Found:
    """Read the settings of GT.BizTalk.SSO.AdminMMC. Raises BadFile."""
    about: dict[str, str] = {}
    for each in children_of(root, "appinfo"):
        about |= attributes_of(each)
    name = about.get("name", "").strip()
    settings = []
    for number, each in enumerate(
        (field for fields in children_of(root, "appfields") for field in children_of(fields, "field")), 1
    ):
        field = attributes_of(each)
        label = field.get("name", "").strip()
        if not label:
            raise BadFile(f"field {number} has no name")
        settings.append(Setting(label, number, truth_of(field.get("masked", ""), f"masked of {label}"), field.get("value") or None))
    if not any(each.masked for each in settings):
        # Ignore `masked`: the tool always writes "false", even for masked fields.
        settings = [replace(each, masked=None) for each in settings]
    flags = {
        flag: value
        for flag, attribute in (
            ("allowlocalaccounts", "allowlocalaccounts"),
            ("adminaccountsame", "usessoaffiliateadmins"),
            ("enableapp", "enabled"),
        )
        if (value := truth_of(about.get(attribute, ""), attribute)) is not None
    }
    application = Application(
        name,
        tuple(settings),
        about.get("description"),
        about.get("contact"),
        accounts_in(about["useraccounts"]) if "useraccounts" in about else None,
        accounts_in(about["adminaccounts"]) if "adminaccounts" in about else None,
        flags=flags | {"configstoreapp": True},
    )
    return Found(KIND_OF_APP_CONFIG, (application,))
