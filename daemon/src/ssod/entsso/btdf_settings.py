"""Reads the settings files of two tools for ENTSSO: BTDF and GT.BizTalk.SSO.AdminMMC."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace
from xml.etree.ElementTree import Element

from ssod.entsso.accounts import split_accounts
from ssod.entsso.lenient_xml import element_value, find_children, get_attributes
from ssod.entsso.model import Application, InvalidFile, ParsedFile, Setting
from ssod.entsso.ssomanage_xml import parse_bool

KIND = "settings of BTDF"
APP_CONFIG_KIND = "export of GT.BizTalk.SSO.AdminMMC"
# The settings that contain the users and the administrators of an application, and BTDF's defaults for them.
_USERS, _DEFAULT_USERS = "ssoappusergroup", "BizTalk Application Users"
_ADMINISTRATORS, _DEFAULT_ADMINISTRATORS = "ssoappadmingroup", "BizTalk Server Administrators"


def read(root: Element) -> ParsedFile:
    """Read the settings of BTDF. Raises InvalidFile."""
    properties = []
    for number, each in enumerate(find_children(root, "property"), 1):
        name = get_attributes(each).get("name", "").strip()
        if not name:
            raise InvalidFile(f"property {number} has no name")
        properties.append((name, element_value(each, f"property {name}")))
    return ParsedFile(KIND, (build_application(properties),))


def build_application(properties: Iterable[tuple[str, str | None]]) -> Application:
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
        users=split_accounts(accounts[_USERS]),
        administrators=split_accounts(accounts[_ADMINISTRATORS]),
        flags={"configstoreapp": True, "enableapp": True},
    )


def read_app_config(root: Element) -> ParsedFile:
    """Read the settings of GT.BizTalk.SSO.AdminMMC. Raises InvalidFile."""
    info: dict[str, str] = {}
    for each in find_children(root, "appinfo"):
        info |= get_attributes(each)
    name = info.get("name", "").strip()
    settings = []
    for number, each in enumerate(
        (field for fields in find_children(root, "appfields") for field in find_children(fields, "field")), 1
    ):
        field = get_attributes(each)
        label = field.get("name", "").strip()
        if not label:
            raise InvalidFile(f"field {number} has no name")
        settings.append(
            Setting(label, number, parse_bool(field.get("masked", ""), f"masked of {label}"), field.get("value") or None)
        )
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
        if (value := parse_bool(info.get(attribute, ""), attribute)) is not None
    }
    application = Application(
        name,
        tuple(settings),
        info.get("description"),
        info.get("contact"),
        split_accounts(info["useraccounts"]) if "useraccounts" in info else None,
        split_accounts(info["adminaccounts"]) if "adminaccounts" in info else None,
        flags=flags | {"configstoreapp": True},
    )
    return ParsedFile(APP_CONFIG_KIND, (application,))
