"""Reads the XML files of `ssomanage`, the command of ENTSSO: applications, mappings, and settings of the whole system."""

from __future__ import annotations

import re
from collections.abc import Iterator
from xml.etree.ElementTree import Element

from ssod.entsso.accounts import accounts_in
from ssod.entsso.lenient_xml import attributes_of, children_of, document_in, tag_of, value_in, words_in
from ssod.entsso.model import FLAGS, Application, BadFile, Found, Setting, UserMapping

KIND = "XML of ssomanage"
# Some elements have more than one name in ENTSSO's files.
_USERS = ("appuseraccount", "usergroup")
_ADMINISTRATORS = ("appadminaccount", "appadmingroup")
_ELEMENTS = {"description", "contact", "windowsaccount", "field", "flags", *_USERS, *_ADMINISTRATORS}
_FORMER = {"allowlocalgroups": "allowlocalaccounts", "tickettimeout": "timeouttickets", "admingroupsame": "adminaccountsame"}
_TRUTH = {"yes": True, "on": True, "true": True, "1": True, "no": False, "off": False, "false": False, "0": False}
_MINUTES = "apptickettimeout"
# An XML document may contain another one as text. Search this many levels.
_DEPTH = 3
_CONTENTS = ("application", "mapping", "globalinfo")
_BEGINNING = re.compile(r"<([\w.-]+:)?sso[\s>]", re.IGNORECASE)


def documents_in(root: Element, depth: int = _DEPTH) -> list[Element]:
    """All `sso` elements in a document. They can also be in a text that is XML itself, such as a CDATA section."""
    found = [each for each in root.iter() if tag_of(each) == "sso"]
    if found or depth == 0:
        return found
    texts = filter(_BEGINNING.search, root.itertext())
    return [inner for text in texts for inner in documents_in(document_in(text[text.index("<") :]), depth - 1)]


def read(documents: list[Element]) -> Found:
    """Read the `sso` elements of a file. Raises BadFile."""
    if not any(tag_of(child) in _CONTENTS for document in documents for child in document):
        raise BadFile(
            "its sso element has no application, mapping or globalInfo",
            "take the XML that ssomanage was given. ENTSSO.xml of a management agent has nothing of the store",
        )
    applications, mappings = [], []
    system: dict[str, str] = {}
    for document in documents:
        applications += [_application(each) for each in children_of(document, "application")]
        mappings += [_mapping(each) for each in children_of(document, "mapping")]
        for each in children_of(document, "globalinfo"):
            system |= {tag: _texts(each, tag) for tag in map(tag_of, each)}
    return Found(KIND, tuple(applications), tuple(mappings), system)


def _application(element: Element) -> Application:
    name = " ".join(attributes_of(element).get("name", "").split())
    if not name:
        raise BadFile("an application has no name", 'write <application name="...">')
    texts = {tag: words_in(each) for tag in ("description", "contact") for each in children_of(element, tag)}
    windows = [account for each in children_of(element, "windowsaccount") if (account := words_in(each))]
    flags = dict(_flags(name, element))
    return Application(
        name=name,
        settings=tuple(sorted(_settings(name, element), key=lambda setting: setting.ordinal or 0)),
        description=texts.get("description"),
        contact=texts.get("contact"),
        users=_accounts(element, _USERS),
        administrators=_accounts(element, _ADMINISTRATORS),
        windows_account=windows[0] if windows else None,
        flags=flags,
    )


def _accounts(element: Element, tags: tuple[str, ...]) -> tuple[str, ...] | None:
    return accounts_in(_texts(element, *tags)) or None


def _texts(element: Element, *tags: str) -> str:
    """The text of all these child elements. Keeps the line breaks, because they can separate accounts."""
    return "\n".join("".join(each.itertext()).strip() for each in children_of(element, *tags))


def _settings(application: str, element: Element) -> Iterator[Setting]:
    for number, each in enumerate(children_of(element, "field")):
        attributes = attributes_of(each)
        ordinal = attributes.get("ordinal", "").strip() or str(number)
        if not (ordinal.isascii() and ordinal.isdecimal() and len(ordinal) < 7):
            raise BadFile(f"application {application}: the ordinal of field {number} is not a number")
        label = " ".join(attributes.get("label", "").split()) or f"field {ordinal}"
        yield Setting(
            label,
            int(ordinal),
            truth_of(attributes.get("masked", ""), f"application {application}: masked of field {label}"),
            value_in(each, f"field {label} of application {application}"),
            bool(truth_of(attributes.get("synchronized", ""), f"application {application}: synchronized of field {label}")),
        )


def _flags(application: str, element: Element) -> Iterator[tuple[str, bool | int]]:
    # Flags are attributes. No published file shows how to write the flag that is a number of minutes, so also accept elements.
    given = [
        *map(attributes_of, children_of(element, "flags")),
        *({tag_of(each): words_in(each)} for each in element if tag_of(each) not in _ELEMENTS),
    ]
    for attributes in given:
        for written, text in attributes.items():
            name = _FORMER.get(written, written)
            what = f"application {application}: {name}"
            if name not in FLAGS:
                yield name, True
            elif name == _MINUTES:
                if text.strip():
                    yield name, minutes_of(text, what)
            elif (value := truth_of(text, what)) is not None:
                yield name, value


def truth_of(text: str, what: str) -> bool | None:
    """Read `yes`, `no` and the like. None if the text is empty."""
    text = text.strip().lower()
    if not text:
        return None
    if text not in _TRUTH:
        raise BadFile(f"{what} is neither yes nor no")
    return _TRUTH[text]


def minutes_of(text: str, what: str) -> int:
    text = text.strip()
    if not (text.isascii() and text.isdecimal() and 1 <= int(text[:7]) <= 525_600 and len(text) < 7):
        raise BadFile(f"{what} is not a number of minutes from 1 to 525600")
    return int(text)


def _mapping(element: Element) -> UserMapping:
    texts = {tag_of(child): "".join(child.itertext()).strip() for child in element}
    user, application = texts.get("windowsuserid", ""), texts.get("externalapplication", "")
    if not user or not application:
        raise BadFile("a mapping has no windowsUserId or no externalApplication", "complete it, or remove it")
    domain = texts.get("windowsdomain", "")
    account = f"{domain}\\{user}" if domain else user
    return UserMapping(account, application, texts.get("externaluserid", ""))
