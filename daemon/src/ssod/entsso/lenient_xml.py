"""Converts the bytes of a file to text, and parses text as XML. Corrects mistakes in the XML if it is clear what was meant."""

import codecs
import re
from collections.abc import Iterator
from xml.etree.ElementTree import Element, TreeBuilder  # defusedxml parses the XML
from xml.parsers.expat.errors import (
    XML_ERROR_NO_ELEMENTS,
    XML_ERROR_PARTIAL_CHAR,
    XML_ERROR_UNCLOSED_CDATA_SECTION,
    XML_ERROR_UNCLOSED_TOKEN,
    messages,
)

from ssod.core.text import detect_encoding
from ssod.entsso.model import COPY_AGAIN, InvalidEntssoFile

# The encoding that the XML declares. It is used if the bytes are not UTF-8. `_ALLOWED_CODEC_NAME_PATTERN` has the allowed names,
# because some of Python's codecs are not for text.
_XML_DECLARED_ENCODING = re.compile(rb"""<\?xml[^>]{0,200}?encoding\s*=\s*["']([A-Za-z0-9._-]{1,40})["']""")
_ALLOWED_CODEC_NAME_PATTERN = re.compile(
    r"(iso|latin|windows|cp|ibm|mac|koi8|gb|big5|shift|euc|l)[-_]?[\w-]*", re.IGNORECASE | re.ASCII
)

_CDATA_PATTERN = r"<!\[CDATA\[.*?(?:\]\]>|\Z)"
_XML_ATTRIBUTES_PATTERN = r"""(?>(?:"[^"<]*"|'[^'<]*'|[^<>])*)"""
# The parts of a document. The groups are those that can have a mistake from the manuals, whose examples people copy. An element
# with a value is one part, so that no correction reaches the value.
_XML_TOKEN_PATTERN = re.compile(
    rf"""{_CDATA_PATTERN}
    | <!--(?>.*?--)>
    | (?P<start><(?P<name>(?:\w+:)?(?:field|property|data|externalUserId|description|contact))(?=[\s>]){_XML_ATTRIBUTES_PATTERN}(?<!/)>)
      (?P<content>(?:{_CDATA_PATTERN}|(?!</(?P=name)\s*>).)*)
    | (?P<minus>^[^\S\n]*-\s*(?=<))
    | (?P<comment><!\s*[-\u2012-\u2015]+(?:(?!<!|-->).){{0,4000}}?[-\u2012-\u2015]+\s*>)
    | <(?P<account>app(?:User|Admin)Account)>(?P<accounts>[^<>]*)<(?P=account)>
    | (?P<tag><{_XML_ATTRIBUTES_PATTERN}>)""",
    re.DOTALL | re.IGNORECASE | re.MULTILINE | re.VERBOSE,
)
_PLAIN_OR_CURLY_QUOTED_TEXT = re.compile(r"""("[^"]*"|'[^']*')|[\u201c\u201d]([^\u201c\u201d"<>]*)[\u201c\u201d]""")
_XML_ATTRIBUTE_VALUE_PATTERN = re.compile(r"""(=\s*)("[^"<]*"|'[^'<]*')""")
# A browser shows a minus sign before each part that it can fold. Before a CDATA section, the sign could also belong to the value.
_FOLD_MARKER_BEFORE_CDATA = re.compile(r"\s*\n[^\S\n]*-\s*<!\[CDATA\[")
# The tag of the element that stands for a CDATA section. No other element can have it.
_SYNTHETIC_CDATA_TAG = "!cdata"
_XML_WHITESPACE = " \t\r\n"
_ENDS_EARLY_MESSAGES = (XML_ERROR_NO_ELEMENTS, XML_ERROR_UNCLOSED_TOKEN, XML_ERROR_PARTIAL_CHAR, XML_ERROR_UNCLOSED_CDATA_SECTION)


class InvalidXml(InvalidEntssoFile):
    """The text is not XML, for example because a tool has not escaped special characters."""


def decode_xml_bytes(content: bytes, encoding: str | None = None) -> str:
    """The text of a file. To find the encoding, try in this order: the byte-order mark, UTF-8, the argument `encoding`, the XML
    declaration.
    """
    detected, mark = detect_encoding(content[:4])
    content = content[mark:]
    try:
        return content.decode(detected)
    except UnicodeDecodeError as error:
        line = content.count(b"\n", 0, error.start) + 1
        ends_in_a_character = error.end == len(content) and error.reason in ("unexpected end of data", "truncated data")
    declared = _XML_DECLARED_ENCODING.match(content.lstrip()[:300])
    name = declared[1].decode() if declared else ""
    # The declaration is the last choice, because it is often wrong. The tool BTDF, for example, always declares UTF-16.
    name = encoding or (name if _ALLOWED_CODEC_NAME_PATTERN.fullmatch(name) else "")
    if mark or detected != "utf-8" or not name:
        if ends_in_a_character:
            raise InvalidEntssoFile(f"it is cut off within a character of {detected.upper()}", COPY_AGAIN)
        raise InvalidEntssoFile(
            f"line {line} is not text in {detected.upper()}",
            "save the file as UTF-8, or name its code page, such as --encoding cp1252",
        )
    try:
        if not _ALLOWED_CODEC_NAME_PATTERN.fullmatch(name):
            raise LookupError
        return codecs.decode(content, name)
    except (LookupError, ValueError):
        raise InvalidEntssoFile(f"it is not text in {name}", "save the file as UTF-8") from None


def parse_xml(text: str, *, exact: bool = False) -> Element:
    """The root element. Raises InvalidEntssoFile, which names the line. With `exact`, do not correct mistakes in the XML, because
    they could be part of a value.
    """
    document = text.lstrip("\ufeff \t\r\n")
    line_offset = text.count("\n", 0, len(text) - len(document))
    text = document
    try:
        return _parse_xml_strictly(text, line_offset)
    except InvalidXml as refusal:
        if exact:
            raise
        try:
            return _parse_xml_strictly(_XML_TOKEN_PATTERN.sub(_repair_xml_token, text), line_offset)
        except InvalidXml:
            raise refusal from None


def _repair_xml_token(token: re.Match[str]) -> str:
    if token["minus"] or token["comment"]:
        return ""
    if token["account"]:
        return f"<{token['account']}>{token['accounts']}</{token['account']}>"
    if token["content"] and _FOLD_MARKER_BEFORE_CDATA.match(token["content"]):
        raise InvalidXml("a minus sign may be a part of a value")
    if tag := token["start"] or token["tag"]:
        tag = re.sub(r"(?i)\A<(/?)globalnfo\b", r"<\1globalInfo", tag)
        return _PLAIN_OR_CURLY_QUOTED_TEXT.sub(lambda value: value[1] or f'"{value[2]}"', tag) + (token["content"] or "")
    return token[0]


def escape_attribute_whitespace(text: str) -> str:
    """Escape the line breaks and tabs in the values of attributes. Some tools do not, and XML would read them as spaces."""
    return _XML_ATTRIBUTE_VALUE_PATTERN.sub(
        lambda match: match[1] + re.sub(r"[\r\n\t]", lambda each: f"&#{ord(each[0])};", match[2]), text
    )


def _parse_xml_strictly(text: str, line_offset: int) -> Element:
    from defusedxml import DefusedXmlException
    from defusedxml.ElementTree import DefusedXMLParser, ParseError

    builder = TreeBuilder()
    parser = DefusedXMLParser(target=builder, forbid_dtd=True)
    parser.parser.StartCdataSectionHandler = lambda: builder.start(_SYNTHETIC_CDATA_TAG, {})
    parser.parser.EndCdataSectionHandler = lambda: builder.end(_SYNTHETIC_CDATA_TAG)
    try:
        parser.feed(text)
        root: Element = parser.close()
    except DefusedXmlException:
        raise InvalidEntssoFile(
            "it has a DTD or entities, which files of Enterprise Single Sign-On never have", "remove them"
        ) from None
    except ParseError as error:
        line, column = error.position
        if messages.get(error.code) in _ENDS_EARLY_MESSAGES:
            raise InvalidXml(
                f"line {line + line_offset}: it is cut off, or an element, a comment or a quotation is not closed",
                f"{COPY_AGAIN}, or close what is open",
            ) from None
        # Write a message of our own, because the parser's message can quote a part of a value.
        raise InvalidXml(
            f"line {line + line_offset}, column {column + 1}: it is not XML ({messages.get(error.code, 'not well-formed')})",
            "correct it; in XML, & is written &amp; and < is written &lt;",
        ) from None
    except ValueError:  # half of a surrogate pair, which only a damaged file has
        raise InvalidEntssoFile("it has characters that XML does not allow", "export it again") from None
    return root


def lowercase_tag_name(element: Element) -> str:
    """The tag in lower case and without its namespace, because ENTSSO ignores both."""
    return str(element.tag).rpartition("}")[2].lower()


def lowercase_attributes(element: Element) -> dict[str, str]:
    return {name.rpartition("}")[2].lower(): value for name, value in element.attrib.items()}


def find_child_elements(element: Element, *tags: str) -> Iterator[Element]:
    return (child for child in element if lowercase_tag_name(child) in tags)


def normalized_element_text(element: Element) -> str:
    """The text of an element, with single spaces."""
    return " ".join("".join(element.itertext()).split())


def element_value(element: Element, description: str) -> str | None:
    """The value of an element, or None if it is empty. If a formatter has put line breaks around a single line or a CDATA section,
    remove them. Raises InvalidEntssoFile, which calls the element `description`.
    """
    if any(child.tag != _SYNTHETIC_CDATA_TAG for child in element):
        raise InvalidEntssoFile(f"the value of {description} has XML elements", "put the value between <![CDATA[ and ]]>")
    outside = "".join([element.text or "", *(child.tail or "" for child in element)])
    if len(element) and not outside.strip(_XML_WHITESPACE):
        return "".join(child.text or "" for child in element) or None
    text = "".join(element.itertext())
    stripped = text.strip(_XML_WHITESPACE)
    if not stripped:
        return None
    before, _unused, after = text.partition(stripped)
    return stripped if "\n" in before and "\n" in after and "\n" not in stripped else text
