"""Reads the settings files of two tools for ENTSSO: BTDF and GT.BizTalk.SSO.AdminMMC."""

from collections.abc import Iterable
from dataclasses import replace
from xml.etree.ElementTree import Element

from ssod.entsso.accounts import split_windows_accounts
from ssod.entsso.lenient_xml import element_value, find_child_elements, lowercase_attributes
from ssod.entsso.model import Application, EntssoSetting, InvalidEntssoFile, ParsedEntssoFile
from ssod.entsso.ssomanage_xml import parse_bool

BTDF_SETTINGS_FILE_KIND = "settings of BTDF"
ADMIN_MMC_FILE_KIND = "export of GT.BizTalk.SSO.AdminMMC"
# The settings that contain the users and the administrators of an application, and BTDF's defaults for them.
_USER_GROUP_SETTING, _DEFAULT_BTDF_USER_GROUP = "ssoappusergroup", "BizTalk Application Users"
_ADMIN_GROUP_SETTING, _DEFAULT_BTDF_ADMIN_GROUP = "ssoappadmingroup", "BizTalk Server Administrators"


def parse_btdf_settings(root: Element) -> ParsedEntssoFile:
    """Read the settings of BTDF. Raises InvalidEntssoFile."""
    properties = []
    for number, each in enumerate(find_child_elements(root, "property"), 1):
        name = lowercase_attributes(each).get("name", "").strip()
        if not name:
            raise InvalidEntssoFile(f"property {number} has no name")
        properties.append((name, element_value(each, f"property {name}")))
    return ParsedEntssoFile(BTDF_SETTINGS_FILE_KIND, (build_btdf_application(properties),))


def build_btdf_application(properties: Iterable[tuple[str, str | None]]) -> Application:
    """The application that BTDF (BizTalk Deployment Framework) would create from these settings: it is enabled, and two of the
    settings name its users and administrators.
    """
    accounts = {_USER_GROUP_SETTING: _DEFAULT_BTDF_USER_GROUP, _ADMIN_GROUP_SETTING: _DEFAULT_BTDF_ADMIN_GROUP}
    settings = []
    for name, value in properties:
        if name.lower() not in accounts:
            settings.append(EntssoSetting(name, value=value))
        elif value:
            accounts[name.lower()] = value
    return Application(
        "",
        tuple(settings),
        users=split_windows_accounts(accounts[_USER_GROUP_SETTING]),
        administrators=split_windows_accounts(accounts[_ADMIN_GROUP_SETTING]),
        flags={"configstoreapp": True, "enableapp": True},
    )


def parse_admin_mmc_export(root: Element) -> ParsedEntssoFile:
    """Read the settings of GT.BizTalk.SSO.AdminMMC. Raises InvalidEntssoFile."""
    info: dict[str, str] = {}
    for each in find_child_elements(root, "appinfo"):
        info |= lowercase_attributes(each)
    name = info.get("name", "").strip()
    settings = []
    for number, each in enumerate(
        (field for fields in find_child_elements(root, "appfields") for field in find_child_elements(fields, "field")), 1
    ):
        field = lowercase_attributes(each)
        label = field.get("name", "").strip()
        if not label:
            raise InvalidEntssoFile(f"field {number} has no name")
        settings.append(
            EntssoSetting(label, number, parse_bool(field.get("masked", ""), f"masked of {label}"), field.get("value") or None)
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
        split_windows_accounts(info["useraccounts"]) if "useraccounts" in info else None,
        split_windows_accounts(info["adminaccounts"]) if "adminaccounts" in info else None,
        flags=flags | {"configstoreapp": True},
    )
    return ParsedEntssoFile(ADMIN_MMC_FILE_KIND, (application,))
