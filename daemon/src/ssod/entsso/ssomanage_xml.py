"""Reads the XML files of `ssomanage`, the command of ENTSSO: applications, mappings, and settings of the whole system."""

import re
from collections.abc import Iterator
from xml.etree.ElementTree import Element

from ssod.entsso.accounts import split_windows_accounts
from ssod.entsso.lenient_xml import (
    element_value,
    find_child_elements,
    lowercase_attributes,
    lowercase_tag_name,
    normalized_element_text,
    parse_xml,
)
from ssod.entsso.model import KNOWN_ENTSSO_FLAGS, Application, EntssoSetting, EntssoUserMapping, InvalidEntssoFile, ParsedEntssoFile

SSOMANAGE_FILE_KIND = "XML of ssomanage"
# Some elements have more than one name in ENTSSO's files.
_USER_ACCOUNT_XML_TAGS = ("appuseraccount", "usergroup")
_ADMIN_ACCOUNT_XML_TAGS = ("appadminaccount", "appadmingroup")
_APPLICATION_CHILD_TAGS = {
    "description",
    "contact",
    "windowsaccount",
    "field",
    "flags",
    *_USER_ACCOUNT_XML_TAGS,
    *_ADMIN_ACCOUNT_XML_TAGS,
}
_ENTSSO_FLAG_ALIASES = {
    "allowlocalgroups": "allowlocalaccounts",
    "tickettimeout": "timeouttickets",
    "admingroupsame": "adminaccountsame",
}
_BOOL_BY_WORD = {"yes": True, "on": True, "true": True, "1": True, "no": False, "off": False, "false": False, "0": False}
_TICKET_TIMEOUT_FLAG = "apptickettimeout"
# An XML document may contain another one as text. Search this many levels.
_MAX_EMBEDDED_XML_DEPTH = 3
_SSO_ELEMENT_CHILD_TAGS = ("application", "mapping", "globalinfo")
_SSO_START_TAG = re.compile(r"<([\w.-]+:)?sso[\s>]", re.IGNORECASE)


def find_sso_elements(root: Element, depth: int = _MAX_EMBEDDED_XML_DEPTH) -> list[Element]:
    """All `sso` elements in a document. They can also be in a text that is XML itself, such as a CDATA section."""
    elements = [each for each in root.iter() if lowercase_tag_name(each) == "sso"]
    if elements or depth == 0:
        return elements
    texts = filter(_SSO_START_TAG.search, root.itertext())
    return [inner for text in texts for inner in find_sso_elements(parse_xml(text[text.index("<") :]), depth - 1)]


def parse_ssomanage_xml(documents: list[Element]) -> ParsedEntssoFile:
    """Read the `sso` elements of a file. Raises InvalidEntssoFile."""
    if not any(lowercase_tag_name(child) in _SSO_ELEMENT_CHILD_TAGS for document in documents for child in document):
        raise InvalidEntssoFile(
            "its sso element has no application, mapping or globalInfo",
            "use the XML file that was passed to ssomanage. ENTSSO.xml of a management agent contains no data from the store",
        )
    applications, mappings = [], []
    system: dict[str, str] = {}
    for document in documents:
        applications += [_parse_application_element(each) for each in find_child_elements(document, "application")]
        mappings += [_parse_mapping_element(each) for each in find_child_elements(document, "mapping")]
        for each in find_child_elements(document, "globalinfo"):
            system |= {tag: _child_text(each, tag) for tag in map(lowercase_tag_name, each)}
    return ParsedEntssoFile(SSOMANAGE_FILE_KIND, tuple(applications), tuple(mappings), system)


def _parse_application_element(element: Element) -> Application:
    name = " ".join(lowercase_attributes(element).get("name", "").split())
    if not name:
        raise InvalidEntssoFile("an application has no name", 'write <application name="...">')
    texts = {tag: normalized_element_text(each) for tag in ("description", "contact") for each in find_child_elements(element, tag)}
    windows = [account for each in find_child_elements(element, "windowsaccount") if (account := normalized_element_text(each))]
    flags = dict(_parse_application_flags(name, element))
    return Application(
        name=name,
        settings=tuple(sorted(_parse_field_elements(name, element), key=lambda setting: setting.ordinal or 0)),
        description=texts.get("description"),
        contact=texts.get("contact"),
        users=_parse_account_elements(element, _USER_ACCOUNT_XML_TAGS),
        administrators=_parse_account_elements(element, _ADMIN_ACCOUNT_XML_TAGS),
        windows_account=windows[0] if windows else None,
        flags=flags,
    )


def _parse_account_elements(element: Element, tags: tuple[str, ...]) -> tuple[str, ...] | None:
    return split_windows_accounts(_child_text(element, *tags)) or None


def _child_text(element: Element, *tags: str) -> str:
    """The text of all these child elements. Keeps the line breaks, because they can separate accounts."""
    return "\n".join("".join(each.itertext()).strip() for each in find_child_elements(element, *tags))


def _parse_field_elements(application: str, element: Element) -> Iterator[EntssoSetting]:
    for number, each in enumerate(find_child_elements(element, "field")):
        attributes = lowercase_attributes(each)
        ordinal = attributes.get("ordinal", "").strip() or str(number)
        if not (ordinal.isascii() and ordinal.isdecimal() and len(ordinal) < 7):
            raise InvalidEntssoFile(f"application {application}: the ordinal of field {number} is not a number")
        label = " ".join(attributes.get("label", "").split()) or f"field {ordinal}"
        yield EntssoSetting(
            label,
            int(ordinal),
            parse_bool(attributes.get("masked", ""), f"application {application}: masked of field {label}"),
            element_value(each, f"field {label} of application {application}"),
            bool(parse_bool(attributes.get("synchronized", ""), f"application {application}: synchronized of field {label}")),
        )


def _parse_application_flags(application: str, element: Element) -> Iterator[tuple[str, bool | int]]:
    # Flags are attributes. No published file shows how to write the flag that is a number of minutes, so also accept elements.
    sources = [
        *map(lowercase_attributes, find_child_elements(element, "flags")),
        *(
            {lowercase_tag_name(each): normalized_element_text(each)}
            for each in element
            if lowercase_tag_name(each) not in _APPLICATION_CHILD_TAGS
        ),
    ]
    for attributes in sources:
        for raw_name, text in attributes.items():
            name = _ENTSSO_FLAG_ALIASES.get(raw_name, raw_name)
            description = f"application {application}: {name}"
            if name not in KNOWN_ENTSSO_FLAGS:
                yield name, True
            elif name == _TICKET_TIMEOUT_FLAG:
                if text.strip():
                    yield name, parse_minutes(text, description)
            elif (value := parse_bool(text, description)) is not None:
                yield name, value


def parse_bool(text: str, description: str) -> bool | None:
    """Read `yes`, `no` and the like. None if the text is empty."""
    text = text.strip().lower()
    if not text:
        return None
    if text not in _BOOL_BY_WORD:
        raise InvalidEntssoFile(f"{description} is neither yes nor no")
    return _BOOL_BY_WORD[text]


def parse_minutes(text: str, description: str) -> int:
    text = text.strip()
    if not (text.isascii() and text.isdecimal() and 1 <= int(text[:7]) <= 525_600 and len(text) < 7):
        raise InvalidEntssoFile(f"{description} is not a number of minutes from 1 to 525600")
    return int(text)


def _parse_mapping_element(element: Element) -> EntssoUserMapping:
    texts = {lowercase_tag_name(child): "".join(child.itertext()).strip() for child in element}
    user, application = texts.get("windowsuserid", ""), texts.get("externalapplication", "")
    if not user or not application:
        raise InvalidEntssoFile("a mapping has no windowsUserId or no externalApplication", "complete it, or remove it")
    domain = texts.get("windowsdomain", "")
    account = f"{domain}\\{user}" if domain else user
    return EntssoUserMapping(account, application, texts.get("externaluserid", ""))
