"""Tests every parser of stored or received bytes with any input. A parser reads it, or raises a documented error.

HOLDFAST_FUZZ_EXAMPLES is the number of examples for each parser.
"""

from __future__ import annotations

import gzip
import json
import os
import zlib
from collections import deque
from collections.abc import Callable, Iterator
from contextlib import suppress
from datetime import UTC, datetime
from enum import Enum
from io import BytesIO
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any, get_args, get_origin

import msgspec
import pyrage
import pytest
from apps import create_app
from hypothesis import given, settings
from hypothesis import strategies as st
from keys import counting_random, make_keyring
from mutations import mutated, mutated_json

from ssod import client, config
from ssod.api import requests as d
from ssod.api.bodies import body_decoder
from ssod.api.callers import CallerResolver
from ssod.api.connection_peer import UnixPeer
from ssod.api.handler import Request, Route
from ssod.api.request_parser import HttpRequest, RequestParser
from ssod.api.response import json_response
from ssod.api.route_spec import DRY_RUN_PARAMETER, OPEN_TO_ANYBODY, WAIT_PARAMETER, RouteSpec
from ssod.audit import files
from ssod.audit.writer import AuditWriter
from ssod.cli.common.durations import parse_past_time
from ssod.cli.common.errors import CliError
from ssod.cli.common.json_input import read_json_object
from ssod.cli.data.dotenv_input import read_dotenv
from ssod.cli.formats.csv_reader import InputLineError, read_csv_mappings
from ssod.cli.formats.export_reader import ExportFile, open_seekable
from ssod.cli.formats.import_batches import split_import_batches
from ssod.cli.formats.mapping_reader import MappingFileFormat, read_mappings
from ssod.cli.server import audit as cli_audit
from ssod.client.exchange import Response, decrypt, get_config, get_credentials, issue_ticket
from ssod.common.change_feed import ChangeFeed
from ssod.common.ports import Call
from ssod.core import tickets
from ssod.core.access import Caller
from ssod.core.audit import EMPTY_AUDIT_LOG_HEAD, AuditChainVerifier, AuditLine, encode_audit_line, parse_audit_line
from ssod.core.crypto import envelope
from ssod.core.crypto.envelope import CiphertextPlace
from ssod.core.crypto.keyring import InvalidKeyring, Keyring
from ssod.core.crypto.secretbytes import SecretBytes
from ssod.core.ha.cache_expiry import KeyringConfirmation
from ssod.db.changes import Change, decode_changes, encode_change
from ssod.errors import (
    MSGSPEC_DECODE_ERRORS,
    BackupDamaged,
    CiphertextRejected,
    ConfigurationRefused,
    MalformedRequest,
    NoSuchPath,
    RequestHeadTooLarge,
    TicketRejected,
    UnknownKeyId,
    WrongPassphrase,
)
from ssod.export.document import Store
from ssod.node.peer_client import _decode_problem_document, decode_notice_answer
from ssod.schemas.status import Status
from ssod.seal.keys import SEALING_KEY_CREDENTIAL, InMemorySealingKey
from ssod.seal.sealed_file import SEALED_CACHE_MAGIC, SEALED_COPY_MAGIC_V1, SealedCopy, UnsealError
from ssod.secret.age_process import AgeRequest, _decrypt_age_file
from ssod.system.clock import SystemClock
from ssod.system.peer_process import unit_from_cgroup
from ssod.unit_credentials.unit_peer import parse_systemd_peer_address

EXAMPLES = int(os.environ.get("HOLDFAST_FUZZ_EXAMPLES", "200"))

PLACE = CiphertextPlace("sftp", "config", "inbound", "password")
KEYRING = make_keyring(1, 2)
SEALING_KEYS = [InMemorySealingKey(SEALING_KEY_CREDENTIAL, SecretBytes(b"k" * 32), counting_random())]
SEALED = KEYRING.encrypt(PLACE, b"value", counting_random())
NOBODY = Caller("user:nobody", frozenset())
CALL = Call(NOBODY, "t-1")
TICKET = tickets.encode_ticket(tickets.Ticket(b"i" * 16, "m1", "user:alice", ["user:alice", "group:staff"], 1, 121))

fuzzed = settings(max_examples=EXAMPLES)


class Parser:
    """`errors` are the parser's documented errors."""

    def __init__(
        self, says: str, parse: Callable[[bytes], object], given: st.SearchStrategy[bytes], *errors: type[Exception]
    ) -> None:
        self.says = says
        self.parse = parse
        self.given = given
        self.errors = errors


def text_parser(parse: Callable[[str], object]) -> Callable[[bytes], object]:
    """For parsers of text: convert any bytes to some text."""
    return lambda content: parse(content.decode("utf-8", "replace"))


def file_parser(parse: Callable[[Path], object], name: str = "file") -> Callable[[bytes], object]:
    """For parsers of files: write the bytes to a file."""

    def parse_file(content: bytes) -> object:
        with TemporaryDirectory() as directory:
            path = Path(directory, name)
            path.write_bytes(content)
            return parse(path)

    return parse_file


def open_age_file(content: bytes) -> None:
    with suppress(WrongPassphrase, BackupDamaged):
        assert isinstance(_decrypt_age_file(AgeRequest("open", content, identity=str(IDENTITY))).content, bytes)


IDENTITY = pyrage.x25519.Identity.generate()


def sealed_copy(content: bytes) -> object:
    return file_parser(lambda path: SealedCopy(path, SEALING_KEYS).read())(content)


def sealed_copy_file(vouched: KeyringConfirmation | None = None) -> bytes:
    with TemporaryDirectory() as directory:
        path = Path(directory, "keyring.sealed")
        SealedCopy(path, SEALING_KEYS).write(KEYRING, vouched)
        return path.read_bytes()


def audit_file() -> bytes:
    content, chain = b"", EMPTY_AUDIT_LOG_HEAD.chain
    for number in range(1, 4):
        line = AuditLine(number, 1_800_000_000_000_000_000, f"t-{number}", "user:alice", "decrypt", "app", "0" * 32, "allowed")
        raw, chain = encode_audit_line(line, chain)
        content += raw
    return content


def open_audit_log(path: Path) -> None:
    """A log can continue after any content of its file, and problems are reported."""
    log = AuditWriter(str(path), path.with_name("anchor"))
    log.record(CALL, "act", "subject")
    log.close()


def open_log_with_checkpoint(path: Path) -> None:
    log = AuditWriter(str(path.with_name("audit.log")), path)
    log.record(CALL, "act", "subject")
    log.close()


def check_audit_log(content: bytes) -> None:
    checker = AuditChainVerifier({"elsewhere": EMPTY_AUDIT_LOG_HEAD})
    for number, raw in enumerate(content.split(b"\n")):
        for entry in [parse_audit_line(raw)]:
            if entry is not None:
                cli_audit._format_audit_line(entry.line)
        checker.check_line(str(number), raw)
    checker.check_end_against_anchors()


def mapping_parser(form: MappingFileFormat) -> Callable[[bytes], object]:
    return lambda content: list(read_mappings(BytesIO(content), form))


ROUTE = Route(
    "GET",
    "/v1/applications/{application}/config/{config}",
    lambda _: json_response({}),
    RouteSpec("Any", OPEN_TO_ANYBODY, dict, query=(DRY_RUN_PARAMETER, WAIT_PARAMETER)),
)
APP = create_app([ROUTE], None)


def make_request(query: dict[str, str], headers: list[tuple[bytes, bytes]]) -> Request:
    return Request(CALL, UnixPeer(0), (), query, dict(headers), b"", CallerResolver(SystemClock(), lambda _: None))


def find_route(url: bytes) -> None:
    requests: deque[HttpRequest] = deque()
    RequestParser(requests).feed(b"GET %b HTTP/1.1\r\nHost: x\r\n\r\n" % url)
    for request in requests:
        APP._find_target(request)


def read_query(content: bytes) -> None:
    request = make_request(APP._parse_query(content, ROUTE), [])
    request.query_flag("dry_run")
    assert 0 <= request.query_seconds("wait", 5.0) <= 5.0


def response_parser(question: client.exchange.Request[Any], status: int) -> Callable[[bytes], object]:
    return lambda content: question.parse(Response(status, {}, content))


def store_file(path: Path) -> None:
    with open_seekable(path) as stream:
        store = ExportFile(path, stream, lambda *_: None)
        for is_there in (None, lambda _: False):
            for part in split_import_batches(store, is_there):
                msgspec.json.encode(part.body)


def parse_cursor(text: str) -> None:
    feed = ChangeFeed(lambda: "session")
    feed.mark_connected()
    feed.publish([Change("config", "app", "in")])
    assert feed.changes_since(text).cursor == "session-1"


CONFIGURATION = b"""
[server]
name = "m1"
address = "127.0.0.1:7443"
[database]
url = "postgresql+psycopg://ssod@db/ssod?sslmode=verify-full"
[access]
sso_administrators = ["group:root"]
[master]
refresh_interval = 60
[events]
webhook = "https://[::1]:9093/hook"
webhook_ca = "/ca.pem"
program = "/program"
environment = "prod"
"""

YAML = b"""- principal: user:alice
  external_id: a0815
  position: 0
  credentials: {password: "p", 'note': "n"}
- {principal: user:bob, external_id: b}
"""
CSV = b'principal,external_id,position,password\r\nuser:alice,a,0,"p"\r\nuser:bob,b,,\r\n'

CONFIG_ANSWER = (
    b'{"application": "app", "name": "in", "version": 1, "properties": {"host": "h"}, "masked": [], "key_id": "0", '
    b'"principal": "user:alice", "external_id": "a", "credentials": {"host": "h"}, "updated_at": "t", "cached_at": null}'
)
PROBLEM = (
    b'{"type": "urn:holdfast:problem:master-lost", "title": "t", "status": 503, "detail": "d", "conditions": ["c"], "next": "n"}'
)
NOTICE = b'{"name": "s1", "attached": true, "key_id": null, "epoch": 3, "version": "0.1.0"}'

STORE = (
    b'{"format": "holdfast store 1", "applications": [{"name": "a", "type": "config_store", "enabled": true, "flags": {}}], '
    b'"configs": [{"application": "a", "name": "c", "ciphertexts": {"host": "hf1.AUAg"}}], "mappings": [{"application": "a", '
    b'"principal": "user:u", "external_id": "x", "ciphertexts": {}}], '
    b'"disabled_by_user": [{"application": "a", "principal": "user:u"}]}'
)
STORE_FILE = b"""format: "holdfast store 1"
environment_id: "e"
applications:
  - {"name": "a", "type": "config_store", "enabled": true}
configs: []
mappings:
  - {"application": "a", "principal": "user:u", "external_id": "x", "ciphertexts": {}}
disabled_by_user:
  - {"application": "a", "principal": "user:u"}
"""
# Values that exist in YAML but not in JSON.
ODD_STORE_FILES = [
    STORE_FILE.replace(b'"name": "a"', b'"name": [a]'),
    STORE_FILE.replace(b'"application": "a"', b'"application": {b: c}'),
    STORE_FILE.replace(b'"principal": "user:u"', b"2026-01-01: x"),
    STORE_FILE.replace(b'"ciphertexts": {}', b'"ciphertexts": &c {d: *c}'),
    STORE_FILE.replace(b'"ciphertexts": {}', b'"ciphertexts": {d: !!binary aGk=}'),
    *(
        STORE_FILE.replace(b'"x"', odd)
        for odd in (b"2026-13-45", b"!!int ''", b"!!timestamp x", b"!!bool x", b"!!float ''", b"9" * 5000)
    ),
]

BODIES = [
    kind for kind in vars(d).values() if isinstance(kind, type) and issubclass(kind, d.RequestBody) and kind is not d.RequestBody
]


# Fields whose text must match a pattern.
WITH_A_PATTERN = {"address": "m1:7443", "serial": "1f"}


def sample(kind: Any) -> Any:
    """A value of this type in JSON."""
    if isinstance(kind, str):  # the first value of a Literal or an Enum
        return str(kind)
    if isinstance(kind, type) and issubclass(kind, Enum):
        return sample(next(iter(kind)))
    if isinstance(kind, type) and issubclass(kind, msgspec.Struct):
        return {each.name: WITH_A_PATTERN.get(each.name) or sample(each.type) for each in msgspec.structs.fields(kind)}
    if get_origin(kind) in {list, dict}:
        inner = sample(get_args(kind)[-1])
        return [inner] if get_origin(kind) is list else {"host": inner}
    if get_args(kind):
        return sample(get_args(kind)[0])
    return {str: "user:alice", int: 1, bool: True, float: 1.0, bytes: "aGVsbG8=", datetime: "2100-01-01T00:00:00Z"}[kind]


def body_parsers() -> Iterator[Parser]:
    for kind in BODIES:
        yield Parser(f"body {kind.__name__}", body_decoder(kind), mutated_json(json.dumps(sample(kind)).encode()), MalformedRequest)


def json_parser(kind: type[Any]) -> Callable[[bytes], object]:
    return lambda content: msgspec.json.decode(content, type=kind)


PARSERS = [
    Parser("envelope", lambda content: KEYRING.decrypt(PLACE, content), mutated(SEALED), CiphertextRejected, UnknownKeyId),
    Parser("envelope, id", envelope.read_envelope_key_id, mutated(SEALED), CiphertextRejected),
    Parser(
        "envelope text",
        text_parser(lambda text: KEYRING.decrypt(PLACE, envelope.envelope_from_text(text))),
        mutated(envelope.envelope_to_text(SEALED).encode()),
        CiphertextRejected,
        UnknownKeyId,
    ),
    Parser(
        "ticket text",
        text_parser(lambda text: envelope.envelope_from_text(text, tickets.TICKET_PREFIX)),
        mutated(envelope.envelope_to_text(SEALED, tickets.TICKET_PREFIX).encode()),
        CiphertextRejected,
    ),
    Parser("ticket", tickets.decode_ticket, mutated_json(TICKET), TicketRejected),
    Parser("keyring document", Keyring.from_document, mutated_json(KEYRING.to_document()), InvalidKeyring),
    Parser("sealed copy", sealed_copy, mutated(sealed_copy_file(), SEALED_COPY_MAGIC_V1), UnsealError),
    Parser("sealed cache", sealed_copy, mutated(sealed_copy_file(KeyringConfirmation(1.0, 2.0)), SEALED_CACHE_MAGIC), UnsealError),
    Parser("age file", open_age_file, mutated(pyrage.encrypt(b"content", [IDENTITY.to_public()]))),
    *body_parsers(),
    Parser("store, imported", body_decoder(Store), mutated_json(STORE), MalformedRequest),
    Parser(
        "store, in a file",
        file_parser(store_file),
        st.sampled_from(ODD_STORE_FILES) | mutated(STORE_FILE, *ODD_STORE_FILES),
        CliError,
    ),
    Parser("query", read_query, mutated(b"dry_run=true&wait=5", b"wait=%35"), MalformedRequest),
    Parser("path", APP._match_pattern, mutated(b"/v1/applications/a%2Fb/config/n"), MalformedRequest, NoSuchPath),
    Parser("url", find_route, mutated(b"/v1/applications/a/config/n?wait=1"), MalformedRequest, NoSuchPath, RequestHeadTooLarge),
    Parser(
        "If-None-Match",
        lambda content: make_request({}, [(b"if-none-match", content)]).if_none_match_tags(),
        mutated(b'W/"7", "8"'),
    ),
    Parser("address of a unit", parse_systemd_peer_address, mutated(b"\x00f1e2/unit/job.service/password"), MalformedRequest),
    Parser(
        "control groups", text_parser(unit_from_cgroup), mutated(b"0::/system.slice/job.service\n", b"1:name=systemd:/init.scope\n")
    ),
    Parser(
        "notification",
        text_parser(lambda text: decode_changes([text])),
        mutated_json(encode_change(Change("config", "app", "in")).encode()),
        *MSGSPEC_DECODE_ERRORS,
    ),
    Parser("cursor", text_parser(parse_cursor), mutated(b"session-1")),
    Parser("answer to a notice", decode_notice_answer, mutated_json(NOTICE), *MSGSPEC_DECODE_ERRORS),
    Parser("another server's problem", _decode_problem_document, mutated_json(PROBLEM)),
    Parser("configuration file", file_parser(config.read_config_file), mutated(CONFIGURATION), ConfigurationRefused),
    Parser("audit log, opened", file_parser(open_audit_log), mutated(audit_file())),
    Parser("audit log, anchor", file_parser(open_log_with_checkpoint), mutated_json(msgspec.json.encode(EMPTY_AUDIT_LOG_HEAD))),
    Parser("audit log, checked", check_audit_log, mutated(audit_file())),
    Parser(
        "audit log, compressed",
        file_parser(files.read_log_file_head, "audit.log.1.gz"),
        mutated(gzip.compress(audit_file())),
        OSError,
        EOFError,
        zlib.error,
    ),
    Parser(
        "a time, or a duration ago",
        text_parser(lambda text: parse_past_time(text, datetime.now(UTC))),
        mutated(b"12h", b"2026-11-23", b"0001-01-01T00:00:00.5+23:59", b"9" * 6 + b"d", b"9" * 12 + b"d"),
        CliError,
    ),
    Parser("audit verify, --anchor", text_parser(cli_audit._parse_audit_anchor), mutated(b"12:" + b"0" * 64), CliError),
    Parser("mappings in YAML", mapping_parser(MappingFileFormat.YAML), mutated(YAML), InputLineError),
    Parser("mappings in CSV", mapping_parser(MappingFileFormat.CSV), mutated(CSV), InputLineError),
    Parser("object of a file", file_parser(lambda path: read_json_object(path, "it")), mutated_json(b'{"host": "h"}'), CliError),
    Parser(".env file", file_parser(read_dotenv), mutated(b"export A=1 # x\nB='b'\nC=\"c\\n\"\n"), CliError),
    Parser(
        "client, configuration",
        response_parser(get_config("app", "in", reveal=True), 200),
        mutated_json(CONFIG_ANSWER),
        client.NotUnderstood,
    ),
    Parser("client, credentials", response_parser(get_credentials("app"), 200), mutated_json(CONFIG_ANSWER), client.NotUnderstood),
    Parser(
        "client, plaintext",
        response_parser(decrypt("app", "c", "hf1."), 200),
        mutated_json(b'{"plaintext": "aGk="}'),
        client.NotUnderstood,
    ),
    Parser(
        "client, ticket",
        response_parser(issue_ticket("app"), 200),
        mutated_json(b'{"ticket": "t", "expires_at": "e"}'),
        client.NotUnderstood,
    ),
    Parser(
        "client, problem", response_parser(get_credentials("app"), 503), mutated_json(PROBLEM), client.NotUnderstood, client.Problem
    ),
    Parser("ssoctl, status", json_parser(Status), mutated_json(b'{"server": {}, "database": {}}'), *MSGSPEC_DECODE_ERRORS),
]


@pytest.mark.slow
@pytest.mark.parametrize("parser", PARSERS, ids=lambda parser: parser.says)
@fuzzed
@given(data=st.data())
def test_parsers_raise_only_documented_errors(parser: Parser, data: st.DataObject) -> None:
    """No other error occurs, whatever the input is."""
    content = data.draw(parser.given)
    with suppress(*parser.errors):
        parser.parse(content)


def test_configuration_with_a_number_of_5000_digits_is_refused() -> None:
    with pytest.raises(ConfigurationRefused):
        file_parser(config.read_config_file)(b"[server]\nname = " + b"9" * 5000)


@pytest.mark.parametrize("content", ODD_STORE_FILES)
def test_store_file_with_values_unknown_to_json_is_refused(content: bytes) -> None:
    """Nothing is sent."""
    with pytest.raises(CliError):
        file_parser(store_file)(content)


@pytest.mark.parametrize("kind", BODIES)
def test_generated_sample_of_a_body_is_valid(kind: type[Any]) -> None:
    """The mutations start from valid input, so that they reach deeper parts of the code."""
    body_decoder(kind)(json.dumps(sample(kind)).encode())


def test_a_huge_file_is_refused_without_reading_all_of_it(tmp_path: Path) -> None:
    """The file has no line end, and takes no space on the disk."""
    huge = tmp_path / "huge"
    with huge.open("wb") as file:
        file.truncate(1 << 33)
    with pytest.raises(ConfigurationRefused) as refusal:
        config.read_config_file(huge)
    assert "1 MiB" in refusal.value.conditions[0]
    with huge.open(encoding="utf-8") as text, pytest.raises(InputLineError, match="too long for a heading"):
        next(read_csv_mappings(text, list))
