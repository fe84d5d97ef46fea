"""Reads the XML files of `ssomanage`, the command of ENTSSO: applications, mappings, and settings of the whole system."""

from __future__ import annotations

import re
from collections.abc import Iterator
from xml.etree.ElementTree import Element

from ssod.entsso.accounts import split_accounts
from ssod.entsso.lenient_xml import element_value, find_children, get_attributes, normalized_text, parse_xml, tag_name
from ssod.entsso.model import KNOWN_FLAGS, Application, InvalidFile, ParsedFile, Setting, UserMapping

KIND = "XML of ssomanage"
# Some elements have more than one name in ENTSSO's files.
_USER_TAGS = ("appuseraccount", "usergroup")
_ADMINISTRATOR_TAGS = ("appadminaccount", "appadmingroup")
_KNOWN_TAGS = {"description", "contact", "windowsaccount", "field", "flags", *_USER_TAGS, *_ADMINISTRATOR_TAGS}
_FLAG_ALIASES = {"allowlocalgroups": "allowlocalaccounts", "tickettimeout": "timeouttickets", "admingroupsame": "adminaccountsame"}
_BOOLEANS = {"yes": True, "on": True, "true": True, "1": True, "no": False, "off": False, "false": False, "0": False}
_TIMEOUT_FLAG = "apptickettimeout"
# An XML document may contain another one as text. Search this many levels.
_MAX_DEPTH = 3
_CONTENT_TAGS = ("application", "mapping", "globalinfo")
_SSO_START_TAG = re.compile(r"<([\w.-]+:)?sso[\s>]", re.IGNORECASE)


def find_sso_elements(root: Element, depth: int = _MAX_DEPTH) -> list[Element]:
    """All `sso` elements in a document. They can also be in a text that is XML itself, such as a CDATA section."""
    elements = [each for each in root.iter() if tag_name(each) == "sso"]
    if elements or depth == 0:
        return elements
    texts = filter(_SSO_START_TAG.search, root.itertext())
    return [inner for text in texts for inner in find_sso_elements(parse_xml(text[text.index("<") :]), depth - 1)]


def read(documents: list[Element]) -> ParsedFile:
    """Read the `sso` elements of a file. Raises InvalidFile."""
    if not any(tag_name(child) in _CONTENT_TAGS for document in documents for child in document):
        raise InvalidFile(
            "its sso element has no application, mapping or globalInfo",
            "use the XML file that was passed to ssomanage. ENTSSO.xml of a management agent contains no data from the store",
        )
    applications, mappings = [], []
    system: dict[str, str] = {}
    for document in documents:
        applications += [_parse_application(each) for each in find_children(document, "application")]
        mappings += [_parse_mapping(each) for each in find_children(document, "mapping")]
        for each in find_children(document, "globalinfo"):
            system |= {tag: _child_text(each, tag) for tag in map(tag_name, each)}
    return ParsedFile(KIND, tuple(applications), tuple(mappings), system)


def _parse_application(element: Element) -> Application:
    name = " ".join(get_attributes(element).get("name", "").split())
    if not name:
        raise InvalidFile("an application has no name", 'write <application name="...">')
    texts = {tag: normalized_text(each) for tag in ("description", "contact") for each in find_children(element, tag)}
    windows = [account for each in find_children(element, "windowsaccount") if (account := normalized_text(each))]
    flags = dict(_parse_flags(name, element))
    return Application(
        name=name,
        settings=tuple(sorted(_parse_settings(name, element), key=lambda setting: setting.ordinal or 0)),
        description=texts.get("description"),
        contact=texts.get("contact"),
        users=_parse_accounts(element, _USER_TAGS),
        administrators=_parse_accounts(element, _ADMINISTRATOR_TAGS),
        windows_account=windows[0] if windows else None,
        flags=flags,
    )


def _parse_accounts(element: Element, tags: tuple[str, ...]) -> tuple[str, ...] | None:
    return split_accounts(_child_text(element, *tags)) or None


def _child_text(element: Element, *tags: str) -> str:
    """The text of all these child elements. Keeps the line breaks, because they can separate accounts."""
    return "\n".join("".join(each.itertext()).strip() for each in find_children(element, *tags))


def _parse_settings(application: str, element: Element) -> Iterator[Setting]:
    for number, each in enumerate(find_children(element, "field")):
        attributes = get_attributes(each)
        ordinal = attributes.get("ordinal", "").strip() or str(number)
        if not (ordinal.isascii() and ordinal.isdecimal() and len(ordinal) < 7):
            raise InvalidFile(f"application {application}: the ordinal of field {number} is not a number")
        label = " ".join(attributes.get("label", "").split()) or f"field {ordinal}"
        yield Setting(
            label,
            int(ordinal),
            parse_bool(attributes.get("masked", ""), f"application {application}: masked of field {label}"),
            element_value(each, f"field {label} of application {application}"),
            bool(parse_bool(attributes.get("synchronized", ""), f"application {application}: synchronized of field {label}")),
        )


def _parse_flags(application: str, element: Element) -> Iterator[tuple[str, bool | int]]:
    # Flags are attributes. No published file shows how to write the flag that is a number of minutes, so also accept elements.
    sources = [
        *map(get_attributes, find_children(element, "flags")),
        *({tag_name(each): normalized_text(each)} for each in element if tag_name(each) not in _KNOWN_TAGS),
    ]
    for attributes in sources:
        for raw_name, text in attributes.items():
            name = _FLAG_ALIASES.get(raw_name, raw_name)
            description = f"application {application}: {name}"
            if name not in KNOWN_FLAGS:
                yield name, True
            elif name == _TIMEOUT_FLAG:
                if text.strip():
                    yield name, parse_minutes(text, description)
            elif (value := parse_bool(text, description)) is not None:
                yield name, value


def parse_bool(text: str, description: str) -> bool | None:
    """Read `yes`, `no` and the like. None if the text is empty."""
    text = text.strip().lower()
    if not text:
        return None
    if text not in _BOOLEANS:
        raise InvalidFile(f"{description} is neither yes nor no")
    return _BOOLEANS[text]


def parse_minutes(text: str, description: str) -> int:
    text = text.strip()
    if not (text.isascii() and text.isdecimal() and 1 <= int(text[:7]) <= 525_600 and len(text) < 7):
        raise InvalidFile(f"{description} is not a number of minutes from 1 to 525600")
    return int(text)


def _parse_mapping(element: Element) -> UserMapping:
    texts = {tag_name(child): "".join(child.itertext()).strip() for child in element}
    user, application = texts.get("windowsuserid", ""), texts.get("externalapplication", "")
    if not user or not application:
        raise InvalidFile("a mapping has no windowsUserId or no externalApplication", "complete it, or remove it")
    domain = texts.get("windowsdomain", "")
    account = f"{domain}\\{user}" if domain else user
    return UserMapping(account, application, texts.get("externaluserid", ""))
