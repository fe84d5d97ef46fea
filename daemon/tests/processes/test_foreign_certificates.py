"""Only the certificate of ssod counts as a server's. Others of the same CA do not, even if they have the name of a server."""

import signal
from collections.abc import Callable, Iterator
from pathlib import Path

import external_ca
import pytest
from cryptography import x509
from databases import create_schema
from external_ca import CLIENT, SERVER, IssuedCertificate
from pki import Authority
from servers import FIELDS, OWN_GROUP, Fleet, Server
from waiting import wait_for

from ssod.core.crypto.x509 import public_key_hash

Files = tuple[Path, Path]
PEER_REQUESTS = [
    ("GET", "/v1/peer/keyring", None),
    ("POST", "/v1/peer/notice", {"master": "m1", "epoch": 1}),
    ("POST", "/v1/peer/look", {"selftest": False}),
    ("POST", "/v1/peer/ledger", {}),
]


class Environment(Fleet):
    """With `has_own_ca`, the certificates of ssod have no mark, and each server has the list of their keys."""

    def __init__(self, root: Path, authority: Authority, *, has_own_ca: bool) -> None:
        super().__init__(root, authority, f"sqlite:///{root}/sso.db")
        create_schema(self.url)
        self.has_own_ca = has_own_ca
        self.server_keys = root / "server-keys"
        self.add("m1", "s1")
        for server in self.servers:
            self.use(server, self.issue_for_ssod(server.name))

    def issue_for_ssod(self, name: str) -> Files:
        files = self.authority.issue(self._new_directory(), name, ssod=not self.has_own_ca)
        if self.has_own_ca:
            with self.server_keys.open("a") as listed:
                listed.write(f"{public_key_hash(x509.load_pem_x509_certificate(files[0].read_bytes()))} {name}\n")
        return files

    def issue(self, *names: str, usages: tuple[x509.ObjectIdentifier, ...] = (SERVER, CLIENT)) -> Files:
        issuer = IssuedCertificate(self.authority.certificate, self.authority.key)
        issued = external_ca.issue(names[0], issuer, names=list(map(x509.DNSName, names)), usages=usages)
        return external_ca.write(self._new_directory(), issued)

    def use(self, server: Server, files: Files) -> None:
        server.files = files
        server.configure(
            "tls", f'certificate = "{files[0]}"\nkey = "{files[1]}"\nca = "{server.ca}"\nserver_keys = "{self.server_keys}"'
        )
        if server.process is not None:
            reloads = server.log.read_text().count("reloaded")
            server.send(signal.SIGHUP)
            wait_for(lambda: server.log.read_text().count("reloaded") > reloads, f"{server.name} has reloaded")

    def _new_directory(self) -> Path:
        directory = self.root / f"certificate-{len(list(self.root.iterdir()))}"
        directory.mkdir()
        return directory


# PostgreSQL, Prometheus and the event listener get the same kind of certificate: for servers and clients, with the host's name.
FOREIGN: dict[str, Callable[[Environment, str], Files]] = {
    "a service on the same host": lambda env, name: env.issue(name),
    "a service without key usages": lambda env, name: env.issue(name, usages=()),
    "the name in upper case": lambda env, name: env.issue(name.upper()),
    "another host with this name too": lambda env, name: env.issue("db1", name),
}
each_foreign = pytest.mark.parametrize("foreign", FOREIGN.values(), ids=FOREIGN)


@pytest.fixture(scope="module", params=[False, True], ids=["the environment's CA", "your own CA"])
def env(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory, authority: Authority) -> Iterator[Environment]:
    root = tmp_path_factory.mktemp("foreign")
    environment = Environment(root, authority, has_own_ca=request.param)
    try:
        environment.make_ready()
        yield environment
    finally:
        environment.stop()


@each_foreign
def test_a_foreign_certificate_is_refused_as_a_peer(env: Environment, foreign: Callable[[Environment, str], Files]) -> None:
    for name in ("m1", "s1"):
        files = foreign(env, name)
        for method, path, body in PEER_REQUESTS:
            status, problem = env["m1"].call(method, path, body, files=files)
            assert (status, problem["type"]) == (403, "urn:holdfast:problem:not-enrolled"), path
            assert "is not that of ssod" in problem["detail"]
    assert env["m1"].call("GET", "/v1/peer/keyring", files=env["s1"].files)[0] == 200


def test_the_mark_counts_only_from_the_environments_ca(env: Environment, tmp_path: Path) -> None:
    marked = env.authority.issue(tmp_path, "s1", ssod=True)
    assert env["m1"].call("GET", "/v1/peer/keyring", files=marked)[0] == (403 if env.has_own_ca else 200)


def test_a_service_does_not_get_the_rights_of_the_server_whose_name_it_has(env: Environment) -> None:
    m1, users = env["m1"], [OWN_GROUP, "certificate:m1", "certificate:s1", "certificate:billing"]
    m1.ok("PUT", "/v1/applications/app", {"enabled": True, "users": users, "fields": FIELDS})

    def encrypt_with(files: Files) -> int:
        return m1.call("POST", "/v1/encrypt", {"application": "app", "context": "c", "plaintext": "AA=="}, files=files)[0]

    assert [encrypt_with(env.issue(name)) for name in ("m1", "s1", "S1")] == [403, 403, 403]
    assert encrypt_with(env["s1"].files) == 200
    assert encrypt_with(env.issue("billing")) == 200
    assert encrypt_with(env.issue("s1", usages=(CLIENT,))) == 200


def test_prometheus_on_a_server_reads_the_metrics(env: Environment) -> None:
    assert env["m1"].call("GET", "/metrics", files=env.issue("s1"))[0] == 200


def test_a_server_without_a_keyring_takes_none_from_a_foreign_certificate(env: Environment) -> None:
    """The master itself presents the certificates, so nothing else is wrong with its answers."""
    m1, s1 = env["m1"], env["s1"]
    own = m1.files
    s1.stop()
    try:
        env.use(m1, env.issue("m1"))
        s1.start()
        for foreign in FOREIGN.values():
            env.use(m1, foreign(env, "m1"))
            server = s1.ok("POST", "/v1/refresh", {})["server"]
            assert server.get("key_id") is None
            assert "the certificate of m1 is not that of ssod" in server["sentence"]
    finally:
        env.use(m1, own)
    wait_for(lambda: s1.status()["can_encrypt"], "s1 has the keyring")


def test_the_answer_of_a_peer_with_a_foreign_certificate_is_discarded(env: Environment) -> None:
    own = env["s1"].files
    env["s1"].stop()  # a connection that is open has the earlier certificate
    env.use(env["s1"], env.issue("s1"))
    try:
        env["s1"].start()
        assert "the certificate of s1 is not that of ssod" in env["m1"].ok("POST", "/v1/look", {})["servers"][-1]["problem"]
    finally:
        env.use(env["s1"], own)


def test_a_master_with_a_foreign_certificate_says_so(env: Environment) -> None:
    m1, own = env["m1"], env["m1"].files
    env.use(m1, env.issue("m1"))
    try:
        wait_for(lambda: "others refuse its certificate" in str(m1.ok("GET", "/v1/master/fitness")), "m1 reports its certificate")
    finally:
        env.use(m1, own)
        env.use(env["s1"], env["s1"].files)  # s1 may have connected meanwhile, and that connection has the foreign certificate


@pytest.mark.parametrize(("renewed", "other"), [("m1", "s1"), ("s1", "m1")])
def test_a_new_key_counts_without_a_reload_of_the_other_server(env: Environment, renewed: str, other: str) -> None:
    env.use(env[renewed], env.issue_for_ssod(renewed))
    for asking in (other, renewed):
        assert {each["problem"] for each in env[asking].ok("POST", "/v1/look", {})["servers"]} == {""}
    wait_for(lambda: env["s1"].status()["state"] == "attached", "s1 is attached")


def test_a_damaged_list_lets_no_other_certificate_in(env: Environment, tmp_path: Path) -> None:
    before = env.server_keys.read_text() if env.has_own_ca else None
    env.server_keys.write_text("damaged\n")
    try:
        foreign = env.authority.issue(tmp_path, "s1", ssod=env.has_own_ca)
        assert env["m1"].call("GET", "/v1/peer/keyring", files=foreign)[0] == 403
        assert env["m1"].call("GET", "/v1/peer/keyring", files=env["s1"].files)[0] == 200
    finally:
        env.server_keys.unlink()
        if before is not None:
            env.server_keys.write_text(before)
