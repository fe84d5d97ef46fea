"""Starts, reloads and stops one ssod while requests are running."""

from __future__ import annotations

import re
import signal
import ssl
import subprocess
import threading
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from cryptography import x509
from pki import Authority
from servers import Fleet, Server
from waiting import LIMIT, wait_for


@pytest.fixture(scope="module")
def shared_server(shared_fleet: Callable[..., Fleet]) -> Server:
    """A server that the tests must leave unchanged."""
    return shared_fleet("m1").servers[0]


@pytest.fixture
def server(fleet: Callable[..., Fleet]) -> Server:
    """A server that the test may stop. It starts like any other program, and not as in `forked.py`."""

    def prepare(server: Server) -> None:
        server.popen = subprocess.Popen

    return fleet("m1", prepare=prepare).servers[0]


class LoadGenerator:
    """Sends requests continuously in a thread until it is stopped, and records all failures."""

    def __init__(self, ask: Callable[[], bool]) -> None:
        self._ask = ask
        self._stop = threading.Event()
        self.asked = 0
        self.failures: list[object] = []
        self._thread = threading.Thread(target=self._run)

    def __enter__(self) -> LoadGenerator:
        self._thread.start()
        return self

    def _run(self) -> None:
        while not self._stop.is_set():
            try:
                if not self._ask():
                    self.failures.append("refused")
            except Exception as error:
                self.failures.append(error)
            self.asked += 1

    def __exit__(self, *_: object) -> None:
        self._stop.set()
        self._thread.join()


def served_certificate(server: Server) -> int:
    """The serial number of the certificate that a new connection gets."""
    connection = server.connection(server.files)
    connection.connect()
    try:
        assert isinstance(connection.sock, ssl.SSLSocket)
        certificate = connection.sock.getpeercert(binary_form=True)
        assert certificate is not None
        return x509.load_der_x509_certificate(certificate).serial_number
    finally:
        connection.close()


def test_reload_replaces_certificates_without_failed_requests(shared_server: Server, tmp_path: Path) -> None:
    """Requests on both interfaces continue through many reloads, and new connections get the new certificate."""
    old = tmp_path / "old"
    old.mkdir()
    shown = shared_server.authority.issue(old, shared_server.name)
    ciphertext = shared_server.encrypt(b"value")
    kept = shared_server.connection()

    def over_tls() -> bool:
        return shared_server.call("GET", "/v1/health", files=shown)[0] == 200

    def over_one_unix_connection() -> bool:
        kept.request("GET", "/v1/health")
        response = kept.getresponse()
        return (response.read(), response.status)[1] == 200

    with LoadGenerator(over_tls) as tls, LoadGenerator(over_one_unix_connection) as unix:
        for turn in range(1, 5):
            before = served_certificate(shared_server)
            shared_server.authority.issue(shared_server.root, shared_server.name)
            shared_server.send(signal.SIGHUP)
            wait_for(lambda turn=turn: shared_server.log.read_text().count("event='reloaded'") == turn, "reloaded")
            assert served_certificate(shared_server) != before
            asked = tls.asked + 2
            wait_for(lambda asked=asked: tls.asked > asked, "requests go on")
    kept.close()
    assert tls.failures == []
    assert unix.failures == []
    assert unix.asked > 10
    assert shared_server.decrypt(ciphertext) == b"value"


def test_reload_with_an_invalid_certificate_changes_nothing(shared_server: Server) -> None:
    """An invalid certificate is reported in the log, and the old one stays in use."""
    before = served_certificate(shared_server)
    right = shared_server.files[0].read_bytes()
    shared_server.files[0].write_text("no certificate")
    shared_server.send(signal.SIGHUP)
    wait_for(lambda: "the reload is refused and nothing was changed" in shared_server.log.read_text(), "the refusal")
    assert shared_server.call("GET", "/v1/health")[0] == 200
    shared_server.files[0].write_bytes(right)
    assert served_certificate(shared_server) == before


def test_reload_applies_changed_permissions(shared_server: Server) -> None:
    """A removed grant takes effect without a restart."""
    assert shared_server.call("GET", "/v1/secret")[0] == 200
    text = shared_server.config.read_text()
    shared_server.config.write_text(text.replace("sso_administrators = [", 'sso_administrators = ["group:nobody-here"] #'))
    reload(shared_server)
    assert shared_server.call("GET", "/v1/secret")[0] == 403
    shared_server.config.write_text(text)
    reload(shared_server)
    assert shared_server.call("GET", "/v1/secret")[0] == 200


def reload(server: Server) -> str:
    """Reload the server, and return what it has logged about that."""
    began = len(server.log.read_text())
    server.send(signal.SIGHUP)
    wait_for(lambda: re.search("event='(reloaded|the reload is refused)", server.log.read_text()[began:]), "the reload has ended")
    return server.log.read_text()[began:]


def test_each_reload_names_the_sections_that_differ_from_those_in_use(shared_server: Server) -> None:
    text = shared_server.config.read_text()
    shared_server.config.write_text(text + '[local_api]\nlisten = "127.0.0.1:8200"\n')
    for _ in range(2):
        assert "need a restart' parts=['local_api']" in reload(shared_server)
    shared_server.config.write_text(text)
    assert "need a restart" not in reload(shared_server)


@pytest.mark.parametrize("broken", ["ssod.toml", "ca.pem"])
def test_refused_reload_still_opens_the_audit_log_again(server: Server, broken: str) -> None:
    rotated = server.audit.rename(server.root / "audit.log.1")
    (server.root / broken).write_text("a mistake")
    assert "the reload is refused" in reload(server)
    server.encrypt(b"value")
    assert '"encrypt"' in server.audit.read_text()
    assert '"encrypt"' not in rotated.read_text()


def test_reload_applies_a_new_certificate_although_the_audit_log_cannot_be_opened(server: Server) -> None:
    before = served_certificate(server)
    server.authority.issue(server.root, server.name)
    server.audit.rename(server.root / "audit.log.1")
    server.audit.mkdir()
    assert "the audit log cannot be opened again" in reload(server)
    assert served_certificate(server) != before


def test_mistakes_that_an_earlier_version_accepted_are_only_warnings(shared_server: Server) -> None:
    text = shared_server.config.read_text()
    shared_server.config.write_text(text.replace("sso_administrators = [", 'sso_administrators = ["group:a,group:b", '))
    shared_server.send(signal.SIGHUP)
    warning = "is 2 principals in one text"
    wait_for(lambda: "event='reloaded'" in shared_server.log.read_text().partition(warning)[2], "the warning and the reload")
    shared_server.config.write_text(text)


def test_stop_finishes_running_requests(server: Server) -> None:
    """A request that arrived before SIGTERM is answered, new connections are refused, and the process ends normally."""
    body = b'{"application": "app", "context": "context", "plaintext": ""}'
    connection = server.connection()
    connection.putrequest("POST", "/v1/encrypt")
    for name, value in (("Content-Type", "application/json"), ("Content-Length", str(len(body))), ("Expect", "100-continue")):
        connection.putheader(name, value)
    connection.endheaders()
    # ssod sends "100 Continue" when the handler reads the body. From then on, the request is running.
    assert b"100" in connection.sock.recv(100)
    server.send(signal.SIGTERM)
    wait_for(lambda: "event='stopping'" in server.log.read_text(), "it stops")
    wait_for(lambda: not server.answers(), "it takes no more")
    connection.send(body)
    response = connection.getresponse()
    assert response.status == 200
    assert b"hf1." in response.read()
    assert server.process is not None
    assert server.process.wait(LIMIT) == 0
    assert not Path(server.socket).exists()


def test_stop_answers_requests_that_wait_for_a_new_keyring(server: Server) -> None:
    """A waiting request to the master ends with an answer instead of a closed connection. So the client knows that the master is
    not lost.
    """
    etag = server.exchange("GET", "/v1/peer/keyring", files=server.files)[0].getheader("ETag")
    assert etag is not None
    connection = server.connection(server.files)
    connection.request("GET", "/v1/peer/keyring?wait=60", headers={"If-None-Match": etag, "Expect": "100-continue"})
    assert b"100" in connection.sock.recv(100)
    server.send(signal.SIGTERM)
    response = connection.getresponse()
    assert response.status == 409
    assert b"is being stopped" in response.read()
    assert server.stop() == 0


@pytest.fixture
def unstarted_server(tmp_path: Path, authority: Authority) -> Iterator[Server]:
    """A server that has not been started."""
    server = Server(tmp_path, authority, "m1", f"sqlite:///{tmp_path}/none.db")
    yield server
    server.stop(signal.SIGKILL)


def test_start_fails_if_the_database_has_no_schema(unstarted_server: Server) -> None:
    """The message names the required schema and the command that creates it. No socket is left."""
    unstarted_server.start(wait=False)
    assert unstarted_server.process is not None
    assert unstarted_server.process.wait(LIMIT) == 2
    assert "ssoctl database migrate" in unstarted_server.log.read_text()
    assert not Path(unstarted_server.socket).exists()


def test_failed_start_does_not_wait_for_a_thread_that_hangs(unstarted_server: Server) -> None:
    hang = "import threading; threading.Thread(target=threading.Event().wait).start()"
    (program := unstarted_server.root / "hanging.py").write_text(f"{hang}; from ssod.daemon.main import main; main()")
    unstarted_server.program, unstarted_server.popen = (str(program),), subprocess.Popen
    unstarted_server.start(wait=False)
    assert unstarted_server.process is not None
    assert unstarted_server.process.wait(LIMIT) == 2


def test_start_fails_with_an_invalid_configuration(unstarted_server: Server) -> None:
    """The log names the file and its fault."""
    unstarted_server.config.write_text(unstarted_server.config.read_text() + "\n[nonsense]\nx = 1\n")
    unstarted_server.start(wait=False)
    assert unstarted_server.process is not None
    assert unstarted_server.process.wait(LIMIT) == 2
    assert f"{unstarted_server.config} is refused" in unstarted_server.log.read_text()
    assert "nonsense" in unstarted_server.log.read_text()
