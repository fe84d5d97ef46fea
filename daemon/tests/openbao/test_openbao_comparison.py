"""A real OpenBao and ssod get the same sequences of requests, and give the same answers. DIFFERENCES lists the exceptions."""

from __future__ import annotations

import itertools
import json
import random
import re
import subprocess
from collections.abc import Callable, Iterator
from contextlib import closing
from functools import partial
from http.client import HTTPConnection
from pathlib import Path
from typing import Any, NamedTuple

import pytest
from postgres import free_port
from servers import FIELDS, OWN_GROUP, Server
from waiting import LIMIT, wait_for

pytestmark = pytest.mark.slow

GUIDE = Path(__file__).parents[3] / "docs" / "guide" / "openbao-api.md"
CAS_MISMATCH = "check-and-set parameter did not match the current version"
VALUE = "dmFsdWU="
application_numbers = itertools.count()


class Session:
    """Sends requests to one of the two servers, and keeps a transcript. APP in a path stands for the application."""

    def __init__(self, connection: HTTPConnection, application: str = "") -> None:
        self._connection, self._application = connection, application
        self.transcript: list[tuple[str, int, Any]] = []

    def __call__(self, method: str, path: str, body: Any = None) -> Any:
        """Returns the member `data` of the answer."""
        content_type = "application/merge-patch+json" if method == "PATCH" else "application/json"
        self._connection.request(
            method,
            "/v1/" + path.replace("APP", self._application),
            None if body is None else json.dumps(body),
            {"X-Vault-Token": "root", "Content-Type": content_type},
        )
        response = self._connection.getresponse()
        answer = json.loads(response.read() or b"{}")
        self.transcript.append((without_random_parts(f"{method} {path} {body}"), response.status, comparable(answer)))
        return answer.get("data")

    def put(self, name: str, host: str, **options: Any) -> Any:
        return self("POST", f"secret/data/APP/{name}", {"data": {"host": host}, "options": options})

    @property
    def status(self) -> int:
        return self.transcript[-1][1]


Sequence = Callable[[Session], object]


def without_random_parts(text: str) -> str:
    return re.sub(r"vault:v1:[\w.+/=-]{30,}", "CIPHERTEXT", re.sub(r"\d{4}-\d\d-\d\dT[\d:.]+Z", "TIME", text))


def comparable(answer: dict[str, Any]) -> Any:
    """What a program can use of an answer. Of an error's text, these are only the words that programs search for."""
    data = json.loads(without_random_parts(json.dumps(answer.get("data"))), object_hook=without_frequent_differences)
    return {"data": data, "warnings": answer.get("warnings"), "cas_mismatch": CAS_MISMATCH in answer.get("errors", ())}


def without_frequent_differences(part: dict[str, Any]) -> dict[str, Any]:
    """Three of the DIFFERENCES are in too many answers for the sequences to avoid them."""
    if "error" in part:
        return part | {"error": True, "plaintext": None}
    if part.get("destroyed"):
        return part | {"deletion_time": None}
    return {} if part == {"keys": []} else part


@pytest.fixture(scope="module")
def openbao_port(bao: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[int]:
    """An OpenBao that keeps its data in memory. Its engine `secret` is a KV engine of version 2."""
    port, home = free_port(), tmp_path_factory.mktemp("openbao")
    command = [bao, "server", "-dev", "-dev-root-token-id=root", "-dev-no-store-token", f"-dev-listen-address=127.0.0.1:{port}"]
    log = home / "log"
    with log.open("wb") as output:
        process = subprocess.Popen(command, env={"HOME": str(home)}, stdout=output, stderr=output)

    def has_engine() -> bool:
        assert process.poll() is None, log.read_text()
        with closing(HTTPConnection("127.0.0.1", port, timeout=LIMIT)) as connection:
            return "Root Token" in log.read_text() and Session(connection)("GET", "secret/config") is not None

    try:
        wait_for(has_engine, "OpenBao serves the engine `secret`")
        yield port
    finally:
        process.kill()
        process.wait(LIMIT)


@pytest.fixture
def sessions(openbao_port: int, m1: Server) -> Iterator[tuple[Session, Session]]:
    """OpenBao and ssod, each with the new, empty folders APP and APP-2, and the transit key `key` in the engine `transit/APP`."""
    application = f"compared{next(application_numbers):03}"
    for name in (application, f"{application}-2"):
        m1.ok("PUT", f"/v1/applications/{name}", {"enabled": True, "users": [OWN_GROUP], "fields": FIELDS})
    with closing(HTTPConnection("127.0.0.1", openbao_port, timeout=LIMIT)) as theirs, closing(m1.connection()) as ours:
        setup = Session(theirs, application)
        setup("POST", "sys/mounts/transit/APP", {"type": "transit"})
        assert setup("POST", "transit/APP/keys/key", {})
        yield Session(theirs, application), Session(ours, application)


def write_and_read(ask: Session) -> None:
    ask("GET", "secret/data/APP/a")
    ask("GET", "secret/metadata/APP/a")
    ask("PATCH", "secret/data/APP/a", {"data": {"host": "absent"}})
    ask.put("a", "one")
    ask("PUT", "secret/data/APP/a", {"data": {"password": "two"}})
    ask("PATCH", "secret/data/APP/a", {"data": {"host": "three"}})
    ask("GET", "secret/data/APP/a")
    ask("PATCH", "secret/data/APP/a", {"data": {"password": None}})
    for version in ("", "0", "-1", "4", "5", "x"):
        ask("GET", f"secret/data/APP/a?version={version}")
    ask("POST", "secret/data/APP/a", {})
    ask("POST", "secret/data/APP/empty", {"data": {}})
    ask("GET", "secret/data/APP/empty")


def subkeys_and_settings(ask: Session) -> None:
    ask("GET", "secret/subkeys/APP/a")
    ask("POST", "secret/data/APP/a", {"data": {"host": "h", "password": "p"}})
    ask("POST", "secret/data/APP/a", {"data": {"password": "q"}})
    for query in ("", "version=1", "version=3", "depth=1", "colour=red"):
        ask("GET", f"secret/subkeys/APP/a?{query}")
    settings = ask("GET", "secret/config")
    ask("POST", "secret/config", dict(sorted(settings.items())))


def check_and_set(ask: Session) -> None:
    for number, cas in enumerate((1, 0, 0, 2, "1", 1)):
        ask.put("a", f"value {number}", cas=cas)
    for cas in (0, 1, 2, 2):
        ask("PATCH", "secret/data/APP/a", {"data": {"password": "patched"}, "options": {"cas": cas}})
    ask("PATCH", "secret/data/APP/absent", {"data": {"host": "h"}, "options": {"cas": 1}})


def list_in_pages(ask: Session) -> None:
    ask("LIST", "secret/metadata/APP")
    ask("SCAN", "secret/metadata/APP")
    for name in ("b", "a", "a-1", "a.1", "B", "c"):
        ask.put(name, "h")
    for query in ("", "limit=2", "after=a", "after=aa&limit=1", "after=c", "after=&limit=", "limit=0", "limit=-1", "limit=x"):
        ask("LIST", f"secret/metadata/APP?{query}")
        ask("GET", f"secret/metadata/APP/?list=true&{query}")
    for query in ("list=1", "list=True", "list=x", "scan=true", "list=true&scan=true"):
        ask("GET", f"secret/metadata/APP?{query}")
    ask("LIST", "secret/metadata/APP/a")


def list_folders(ask: Session) -> None:
    ask.put("a", "h")
    ask("POST", "secret/data/APP-2/a", {"data": {"host": "h"}})
    for query in ("after=APP", "after=APP&limit=1", "after=APP-2/", "after=APP/"):
        ask("LIST", f"secret/metadata?{query}")


def unknown_parameters(ask: Session) -> None:
    ask("POST", "secret/data/APP/a", {"data": {"host": "h"}, "cas": 7, "colour": {"red": 1}})
    ask("PATCH", "secret/data/APP/a", {"data": {"host": "i"}, "colour": None})
    for _ in range(3):  # ssod answers the later ones from its cache
        ask("GET", "secret/data/APP/a?verison=1&colour=")
    ask("GET", "secret/data/APP/a?list=false")
    ask("LIST", "secret/metadata/APP?page=2")
    sealed = ask("POST", "transit/APP/encrypt/key", {"plaintext": VALUE, "colour": 1})
    ask("POST", "transit/APP/decrypt/key", {"ciphertext": sealed["ciphertext"], "plaintext": ""})
    ask("POST", "transit/APP/decrypt/key", {"batch_input": [{"ciphertext": "x"}], "colour": 1})
    ask("POST", "transit/APP/rewrap/key", {"ciphertext": sealed["ciphertext"], "partial_failure_response_code": 207})


def rewrap(ask: Session) -> None:
    first = ask("POST", "transit/APP/encrypt/key", {"plaintext": VALUE})["ciphertext"]
    second = ask("POST", "transit/APP/rewrap/key", {"ciphertext": first})["ciphertext"]
    assert second != first
    items = [{"ciphertext": second, "reference": "good"}, {"ciphertext": "vault:v1:AAAA"}, {}]
    third = ask("POST", "transit/APP/rewrap/key", {"batch_input": items})["batch_results"][0]["ciphertext"]
    ask("POST", "transit/APP/decrypt/key", {"ciphertext": third})
    for body in ({}, {"ciphertext": "vault:v1:AAAA"}, {"batch_input": []}, {"batch_input": items[1:]}):
        ask("POST", "transit/APP/rewrap/key", body)


def partial_failures(ask: Session) -> None:
    sealed = ask("POST", "transit/APP/encrypt/key", {"plaintext": VALUE})["ciphertext"]
    for action, good, bad in (
        ("encrypt", {"plaintext": VALUE}, {"plaintext": "?"}),
        ("decrypt", {"ciphertext": sealed}, {"ciphertext": "vault:v1:AAAA"}),
    ):
        for items in ([good], [good, bad], [bad, bad]):
            ask("POST", f"transit/APP/{action}/key", {"batch_input": items})
            for code in (200, 207, "207", 400, 422):
                ask("POST", f"transit/APP/{action}/key", {"batch_input": items, "partial_failure_response_code": code})


def read_all_versions(ask: Session) -> None:
    for version in range(ask("GET", "secret/metadata/APP/a")["current_version"] + 2):
        ask("GET", f"secret/data/APP/a?version={version}")
        ask("GET", f"secret/subkeys/APP/a?version={version}")
    ask("LIST", "secret/metadata/APP")


def delete_and_undelete(ask: Session) -> None:
    for host in ("one", "two", "three"):
        ask.put("a", host)
    for action, versions in (
        ("delete", [1]),
        ("delete", ["2", 3, 99]),
        ("undelete", 3),
        ("undelete", "1"),
        ("undelete", [0, -1, 2]),
    ):
        ask("POST", f"secret/{action}/APP/a", {"versions": versions})
        read_all_versions(ask)
    for _ in range(2):
        ask("DELETE", "secret/data/APP/a")
    read_all_versions(ask)
    for options in ({}, {"cas": 2}, {"cas": 3}):
        ask("PATCH", "secret/data/APP/a", {"data": {"host": "patched"}, "options": options})
    for cas in (0, 2, 3, 4, 4):
        ask.put("a", "three", cas=cas)
    read_all_versions(ask)
    for action in ("delete", "undelete", "destroy"):
        for name, body in (("a", {}), ("a", {"versions": []}), ("a", {"versions": ["x"]}), ("absent", {"versions": [1]})):
            ask("POST", f"secret/{action}/APP/{name}", body)


def destroy(ask: Session) -> None:
    for host in ("one", "two", "three"):
        ask.put("a", host)
    for action, versions in (("destroy", [1, 99]), ("undelete", [1]), ("destroy", [3]), ("undelete", [3]), ("delete", [3])):
        ask("POST", f"secret/{action}/APP/a", {"versions": versions})
        read_all_versions(ask)
    for cas in (0, 2, 3):
        ask.put("a", "four", cas=cas)
    for _ in range(2):
        ask("DELETE", "secret/metadata/APP/a")
    for path in ("data/APP/a", "data/APP/a?version=2", "metadata/APP/a", "metadata/APP?list=true"):
        ask("GET", f"secret/{path}")


def only_ten_versions(ask: Session) -> None:
    for number in range(12):
        ask.put("a", f"value {number}")
        ask("GET", "secret/metadata/APP/a")
    read_all_versions(ask)


def random_requests(ask: Session, seed: int) -> None:
    """It avoids two DIFFERENCES: each write has a new value, and a secret always keeps a version that is not destroyed."""
    chance = random.Random(seed)  # noqa: S311  a run that can be repeated
    newest = dict.fromkeys("ab", 0)
    for step in range(150):
        name = chance.choice("ab")
        number, other = newest[name], chance.randint(0, newest[name] + 1)
        match chance.choice(
            ["POST", "POST", "PATCH", "DELETE", "delete", "undelete", "destroy", "read", "read", "metadata", "list"]
        ):
            case "POST" | "PATCH" as method:
                options = chance.choice([{}, {}, {"cas": number}, {"cas": other}])
                data = {chance.choice(["host", "password"]): f"value {step}"}
                written = ask(method, f"secret/data/APP/{name}", {"data": data, "options": options})
                newest[name] = written["version"] if written else number
            case "DELETE":
                ask("DELETE", f"secret/data/APP/{name}")
            case "delete" | "undelete" | "destroy" as action:
                versions = chance.choice([[number], [other], [other, number]])
                versions = [0 if action == "destroy" and each % 4 == 1 else each for each in versions]
                ask("POST", f"secret/{action}/APP/{name}", {"versions": versions})
            case "read":
                ask("GET", f"secret/data/APP/{name}?version={chance.choice([0, other])}")
            case "metadata":
                ask("GET", f"secret/metadata/APP/{name}")
            case "list":
                ask("LIST", f"secret/metadata/APP?after={chance.choice(['', name])}&limit={chance.randint(0, 2)}")


HANDWRITTEN = (
    write_and_read,
    subkeys_and_settings,
    check_and_set,
    delete_and_undelete,
    destroy,
    only_ten_versions,
    list_in_pages,
    list_folders,
    unknown_parameters,
    rewrap,
    partial_failures,
)
SEQUENCES: dict[str, Sequence] = {each.__name__: each for each in HANDWRITTEN} | {
    f"seed {seed}": partial(random_requests, seed=seed) for seed in range(4)
}


@pytest.mark.parametrize("name", SEQUENCES)
def test_both_servers_give_the_same_answers(sessions: tuple[Session, Session], name: str) -> None:
    for session in sessions:
        SEQUENCES[name](session)
    for theirs, ours in zip(*(session.transcript for session in sessions), strict=True):
        assert ours == theirs


class Difference(NamedTuple):
    """`observe` returns `openbao` for one server, and `ssod` for the other. It begins with the secret `a` at version 1."""

    reason: str
    observe: Sequence
    openbao: object
    ssod: object


def status_of(method: str, path: str, body: Any = None) -> Sequence:
    return lambda ask: (ask(method, path, body), ask.status)[1]


def version_after_deleting_the_metadata(ask: Session) -> int:
    ask("DELETE", "secret/metadata/APP/a")
    return ask.put("a", "again", cas=0)["version"]


def status_after_destroying_every_version(ask: Session) -> int:
    ask("POST", "secret/destroy/APP/a", {"versions": [1]})
    ask("GET", "secret/metadata/APP/a")
    return ask.status


def is_destroyed_version_deleted(ask: Session) -> bool:
    ask.put("a", "second")
    ask("POST", "secret/destroy/APP/a", {"versions": [2]})
    return bool(ask("GET", "secret/data/APP/a")["metadata"]["deletion_time"])


# The key is the sentence in the guide.
DIFFERENCES = {
    "A configuration has only the fields that the application declares.": Difference(
        "The application says which fields are masked.", status_of("POST", "secret/data/APP/a", {"data": {"port": "22"}}), 200, 400
    ),
    "Every value is text.": Difference(
        "Units and commands get a value as bytes.", status_of("POST", "secret/data/APP/a", {"data": {"host": 1}}), 200, 400
    ),
    "A path has two parts: the application and the configuration.": Difference(
        "Rights belong to applications.", status_of("POST", "secret/data/APP/b/c", {"data": {"host": "h"}}), 200, 400
    ),
    "A write without `cas` makes no new version if it changes no value.": Difference(
        "A playbook that runs every hour must not push the old versions out.", lambda ask: ask.put("a", "h")["version"], 2, 1
    ),
    "Version numbers never start again.": Difference(
        "A stale `cas` must not replace somebody else's value.", version_after_deleting_the_metadata, 1, 2
    ),
    "The limits of the history belong to the application.": Difference(
        "Its administrators decide what is kept.", status_of("POST", "secret/metadata/APP/a", {"max_versions": 5}), 204, 400
    ),
    "Destroying the current version also deletes it.": Difference(
        "The configuration leaves the live tables, and the history records that.", is_destroyed_version_deleted, False, True
    ),
    "A secret is absent when all its versions are destroyed or expired.": Difference(
        "There is no metadata besides the versions.", status_after_destroying_every_version, 200, 404
    ),
    "A scan has pages, like a list.": Difference(
        "A loop over the pages must end.", lambda ask: ask("SCAN", "secret/metadata/APP?after=a"), {"keys": ["a"]}, {"keys": []}
    ),
    "A scan below a secret gets status 404, like a list.": Difference(
        "The API describes one answer for each path.", status_of("SCAN", "secret/metadata/APP/a"), 200, 404
    ),
    "A refused value in a batch has no `plaintext`.": Difference(
        "A program must not take it for an empty value.",
        lambda ask: ask("POST", "transit/APP/decrypt/key", {"batch_input": [{"ciphertext": "x"}]})["batch_results"][0].get(
            "plaintext"
        ),
        "",
        None,
    ),
    "A request for something that `ssod` does not support is refused.": Difference(
        "The caller would rely on its effect.",
        status_of("POST", "secret/metadata/APP/a", {"metadata_cas_required": True}),
        204,
        400,
    ),
}


@pytest.mark.parametrize("sentence", DIFFERENCES)
def test_intended_difference_exists(sessions: tuple[Session, Session], sentence: str) -> None:
    difference = DIFFERENCES[sentence]
    for session in sessions:
        session.put("a", "h")
    assert [difference.observe(session) for session in sessions] == [difference.openbao, difference.ssod], difference.reason


def test_guide_lists_the_same_differences() -> None:
    section = GUIDE.read_text().partition("## Differences from OpenBao")[2].partition("\n## ")[0]
    assert re.findall(r"^\* \*\*(.+?)\*\*", section, re.MULTILINE) == list(DIFFERENCES)
