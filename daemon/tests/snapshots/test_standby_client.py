"""The master gives a snapshot only to the real standby, and believes only that it has read the copy back."""

from __future__ import annotations

import hashlib
import json
import threading
from collections.abc import Iterator
from contextlib import closing, contextmanager
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

import msgspec
import pytest
from cryptography import x509
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat
from pki import Authority
from snapshot_files import SIZE, snapshot_of_day

from ssod.config import TlsConfig
from ssod.errors import SnapshotFailed
from ssod.snapshots.jobs import Check, Standby
from ssod.snapshots.standby import StandbyClient
from ssod.snapshots.worker import run_job
from ssod.system.tls import create_server_tls_context

SNAPSHOT = snapshot_of_day(1)


class FakeStandby(BaseHTTPRequestHandler):
    """It has the snapshot of day 1, a cut-off one of day 2, and never reads a copy back."""

    def do_GET(self) -> None:
        self._answer({"files": {str(SNAPSHOT.name): SIZE, str(snapshot_of_day(2).name): SIZE - 1}})

    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["Content-Length"]))
        self._answer({"verified": False})

    def _answer(self, document: object) -> None:
        body = json.dumps(document).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        """Print no log."""


@contextmanager
def standby_with(directory: Path, authority: Authority, name: str = "m2", *, ssod: bool = True) -> Iterator[Standby]:
    """The standby m2, at whose address a server has a certificate for `name`."""
    ca, keys = str(authority.write(directory / "ca.pem")), str(directory / "server-keys")
    own, theirs = (
        TlsConfig(*map(str, files), ca, keys)
        for files in (authority.issue(directory, "m1"), authority.issue(directory, name, ssod=ssod))
    )
    with HTTPServer(("127.0.0.1", 0), FakeStandby) as server:
        server.socket = create_server_tls_context(theirs).wrap_socket(server.socket, server_side=True)
        thread = threading.Thread(target=server.serve_forever, args=(0.005,))
        thread.start()
        try:
            yield Standby("m2", f"127.0.0.1:{server.server_port}", own, revoked_keys=frozenset())
        finally:
            server.shutdown()
            thread.join()


def send(standby: Standby) -> None:
    with closing(StandbyClient(standby)) as client:
        client.send_snapshot(SNAPSHOT.open(), SNAPSHOT.name, SNAPSHOT.sha256)


@pytest.mark.parametrize(
    ("name", "ssod", "cause"),
    [("m2", True, "has not read its copy back"), ("m2", False, "not issued for ssod"), ("m3", True, "cannot be reached")],
)
def test_copy_counts_only_if_the_real_standby_has_read_it_back(
    tmp_path: Path, authority: Authority, name: str, ssod: bool, cause: str
) -> None:
    with standby_with(tmp_path, authority, name, ssod=ssod) as standby, pytest.raises(SnapshotFailed, match=cause):
        send(standby)


def test_standby_with_a_revoked_or_unlisted_key_gets_no_snapshot(tmp_path: Path, authority: Authority) -> None:
    with standby_with(tmp_path, authority) as standby:
        public_key = x509.load_pem_x509_certificate((tmp_path / "m2.pem").read_bytes()).public_key()
        key = hashlib.sha256(public_key.public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)).hexdigest()
        with pytest.raises(SnapshotFailed, match="it is revoked"):
            send(msgspec.structs.replace(standby, revoked_keys=frozenset({key})))
        Path(standby.tls.server_keys).write_text(f"{'0' * 64} m2\n")
        with pytest.raises(SnapshotFailed, match="not in the list"):
            send(standby)


def test_standby_has_only_the_snapshots_that_it_lists_with_their_full_size(tmp_path: Path, authority: Authority) -> None:
    with standby_with(tmp_path, authority) as standby:
        states = [run_job(Check(str(snapshot_of_day(day).name), standby, reads=False)) for day in (1, 2, 3)]
    assert states == ["saved", "missing", "missing"]
