"""Converts the bytes of a file to text, and parses text as XML. Corrects mistakes in the XML if it is clear what was meant."""

from __future__ import annotations

import codecs
import re
from collections.abc import Iterator
from xml.etree.ElementTree import Element, TreeBuilder  # defusedxml parses the XML
from xml.parsers.expat.errors import messages

from ssod.core.text import encoding_of
from ssod.entsso.model import BadFile

# The encoding that the XML declares. It is used if the bytes are not UTF-8. `_OF_TEXT` has the allowed names, because some of
# Python's codecs are not for text.
_DECLARED = re.compile(rb"""<\?xml[^>]{0,200}?encoding\s*=\s*["']([A-Za-z0-9._-]{1,40})["']""")
_OF_TEXT = re.compile(r"(iso|latin|windows|cp|ibm|mac|koi8|gb|big5|shift|euc|l)[-_]?[\w-]*", re.IGNORECASE | re.ASCII)

_CDATA = r"<!\[CDATA\[.*?(?:\]\]>|\Z)"
_ATTRIBUTES = r"""(?>(?:"[^"<]*"|'[^'<]*'|[^<>])*)"""
# The parts of a document. The groups are those that can have a mistake from the manuals, whose examples people copy. An element
# with a value is one part, so that no correction reaches the value.
_PART = re.compile(
    rf"""{_CDATA}
    | <!--(?>.*?--)>
    | (?P<start><(?P<name>(?:\w+:)?(?:field|property|data|externalUserId|description|contact))(?=[\s>]){_ATTRIBUTES}(?<!/)>)
      (?P<content>(?:{_CDATA}|(?!</(?P=name)\s*>).)*)
    | (?P<minus>^[^\S\n]*-\s*(?=<))
    | (?P<comment><!\s*[-\u2012-\u2015]+(?:(?!<!|-->).){{0,4000}}?[-\u2012-\u2015]+\s*>)
    | <(?P<account>app(?:User|Admin)Account)>(?P<accounts>[^<>]*)<(?P=account)>
    | (?P<tag><{_ATTRIBUTES}>)""",
    re.DOTALL | re.IGNORECASE | re.MULTILINE | re.VERBOSE,
)
_QUOTED = re.compile(r"""("[^"]*"|'[^']*')|[\u201c\u201d]([^\u201c\u201d"<>]*)[\u201c\u201d]""")
_ASSIGNED = re.compile(r"""(=\s*)("[^"<]*"|'[^'<]*')""")
# A browser shows a minus sign before each part that it can fold. Before a CDATA section, the sign could also belong to the value.
_FOLDED = re.compile(r"\s*\n[^\S\n]*-\s*<!\[CDATA\[")
# The tag of the element that stands for a CDATA section. No other element can have it.
_SECTION = "!cdata"
_SPACES = " \t\r\n"


class NotXml(BadFile):
    """The text is not XML, for example because a tool has not escaped special characters."""


def text_in(content: bytes, encoding: str | None = None) -> str:
    """The text of a file. To find the encoding, try in this order: the byte-order mark, UTF-8, the argument `encoding`, the XML
    declaration.
    """
    found, mark = encoding_of(content[:4])
    content = content[mark:]
    try:
        return content.decode(found)
    except UnicodeDecodeError as error:
        line = content.count(b"\n", 0, error.start) + 1
    declared = _DECLARED.match(content.lstrip()[:300])
    name = declared[1].decode() if declared else ""
    # The declaration is the last choice, because it is often wrong. The tool BTDF, for example, always declares UTF-16.
    name = encoding or (name if _OF_TEXT.fullmatch(name) else "")
    if mark or found != "utf-8" or not name:
        raise BadFile(
            f"line {line} is not text in {found.upper()}",
            "save the file as UTF-8, or name its code page, such as --encoding cp1252",
        )
    try:
        if not _OF_TEXT.fullmatch(name):
            raise LookupError
        return codecs.decode(content, name)
    except (LookupError, ValueError):
        raise BadFile(f"it is not text in {name}", "save the file as UTF-8") from None


def document_in(text: str, *, exact: bool = False) -> Element:
    """The root element. Raises BadFile, which names the line. With `exact`, do not correct mistakes in the XML, because they could
    be part of a value.
    """
    document = text.lstrip("\ufeff \t\r\n")
    above = text.count("\n", 0, len(text) - len(document))
    text = document
    try:
        return _parsed(text, above)
    except NotXml as refusal:
        if exact:
            raise
        try:
            return _parsed(_PART.sub(_corrected, text), above)
        except NotXml:
            raise refusal from None


def _corrected(part: re.Match[str]) -> str:
    if part["minus"] or part["comment"]:
        return ""
    if part["account"]:
        return f"<{part['account']}>{part['accounts']}</{part['account']}>"
    if part["content"] and _FOLDED.match(part["content"]):
        raise NotXml("a minus sign may be a part of a value")
    if tag := part["start"] or part["tag"]:
        tag = re.sub(r"(?i)\A<(/?)globalnfo\b", r"<\1globalInfo", tag)
        return _QUOTED.sub(lambda value: value[1] or f'"{value[2]}"', tag) + (part["content"] or "")
    return part[0]


def with_line_breaks_kept(text: str) -> str:
    """Escape the line breaks and tabs in the values of attributes. Some tools do not, and XML would read them as spaces."""
    return _ASSIGNED.sub(lambda found: found[1] + re.sub(r"[\r\n\t]", lambda each: f"&#{ord(each[0])};", found[2]), text)


def _parsed(text: str, above: int) -> Element:
    from defusedxml import DefusedXmlException
    from defusedxml.ElementTree import DefusedXMLParser, ParseError

    builder = TreeBuilder()
    parser = DefusedXMLParser(target=builder, forbid_dtd=True)
    parser.parser.StartCdataSectionHandler = lambda: builder.start(_SECTION, {})
    parser.parser.EndCdataSectionHandler = lambda: builder.end(_SECTION)
    try:
        parser.feed(text)
        root: Element = parser.close()
    except DefusedXmlException:
        raise BadFile("it has a DTD or entities, which no file of the original has", "remove them") from None
    except ParseError as error:
        line, column = error.position
        # Write a message of our own, because the parser's message can quote a part of a value.
        raise NotXml(
            f"line {line + above}, column {column + 1}: it is not XML ({messages.get(error.code, 'not well-formed')})",
            "correct that place; in XML, & is written &amp; and < is written &lt;",
        ) from None
    except ValueError:  # half of a surrogate pair, which only a damaged file has
        raise BadFile("it has characters that no XML has", "export it again") from None
    return root


def tag_of(element: Element) -> str:
    """The tag in lower case and without its namespace, because ENTSSO ignores both."""
    return str(element.tag).rpartition("}")[2].lower()


def attributes_of(element: Element) -> dict[str, str]:
    return {name.rpartition("}")[2].lower(): value for name, value in element.attrib.items()}


def children_of(element: Element, *tags: str) -> Iterator[Element]:
    return (child for child in element if tag_of(child) in tags)


def words_in(element: Element) -> str:
    """The text of an element, with single spaces."""
    return " ".join("".join(element.itertext()).split())


def value_in(element: Element, what: str) -> str | None:
    """The value of an element, or None if it is empty. If a formatter has put line breaks around a single line or a CDATA section,
    remove them. Raises BadFile, which calls the element `what`.
    """
    if any(child.tag != _SECTION for child in element):
        raise BadFile(f"the value of {what} has XML elements", "put the value between <![CDATA[ and ]]>")
    outside = "".join([element.text or "", *(child.tail or "" for child in element)])
    if len(element) and not outside.strip(_SPACES):
        return "".join(child.text or "" for child in element) or None
    text = "".join(element.itertext())
    bare = text.strip(_SPACES)
    if not bare:
        return None
    before, _, after = text.partition(bare)
    return bare if "\n" in before and "\n" in after and "\n" not in bare else text
