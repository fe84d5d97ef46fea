"""The real rclone works with buckets as they are commonly set up. `scripts/test rclone` runs this with a current version too."""

from __future__ import annotations

import base64
import hashlib
import json
import socket
import ssl
import threading
from collections.abc import Iterator
from datetime import timedelta
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from io import BytesIO
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

import pytest
from pki import Authority
from snapshot_fixtures import private_file

from ssod.core.snapshots import Retention, SnapshotName, parse_snapshot_name
from ssod.errors import SnapshotFailed
from ssod.snapshots.fetch import fetch_snapshot
from ssod.snapshots.file import check_snapshot
from ssod.snapshots.jobs import Fetch
from ssod.snapshots.places import SavedCopy, check_copy, save_copy
from ssod.snapshots.rclone import RclonePlace

pytestmark = pytest.mark.needs("rclone")

VECTOR = json.loads((Path(__file__).parents[1] / "vectors" / "snapshot-1.json").read_text())
CONTENT, NAME = base64.b64decode(VECTOR["file"]), parse_snapshot_name(VECTOR["name"])
FOLDER = "offsite:bucket/team/"


class Bucket(ThreadingHTTPServer):
    """An S3 bucket with KMS, whose ETags are no MD5. Its user may only use the folder `team`."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), BucketHandler)
        self.objects: dict[str, bytes] = {}
        self.forbidden: list[str] = []
        self.damages_uploads = False
        self.tls: ssl.SSLContext | None = None

    def get_request(self) -> tuple[socket.socket, object]:
        connection, address = super().get_request()
        return self.tls.wrap_socket(connection, server_side=True) if self.tls else connection, address


class BucketHandler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: Bucket

    def decide(self, key: str, query: dict[str, list[str]], body: bytes) -> tuple[int, bytes | str]:
        objects = self.server.objects
        if not (key or query.get("prefix", [""])[0]).startswith("team/"):
            self.server.forbidden.append(f"{self.command} {self.path}")
            return 403, "<Error><Code>AccessDenied</Code></Error>"
        if not key:
            rows = "".join(f"<Contents><Key>{name}</Key><Size>{len(data)}</Size></Contents>" for name, data in objects.items())
            return 200, f"<ListBucketResult><IsTruncated>false</IsTruncated>{rows}</ListBucketResult>"
        if self.command == "POST":
            return 200, "<Result><UploadId>only</UploadId></Result>"
        if self.command == "PUT":  # the only part. Object Lock requires its checksum
            if self.headers["Content-MD5"] != base64.b64encode(hashlib.md5(body, usedforsecurity=False).digest()).decode():
                return 400, "<Error><Code>BadDigest</Code></Error>"
            objects[key] = body[:-1] + bytes([body[-1] ^ self.server.damages_uploads])
        if key not in objects:
            return 404, "<Error><Code>NoSuchKey</Code></Error>"
        content = objects.pop(key) if self.command == "DELETE" else objects[key]
        return 200, content if self.command in ("GET", "HEAD") else b""

    def answer(self) -> None:
        url, body = urlsplit(self.path), self.rfile.read(int(self.headers.get("Content-Length", 0)))
        status, content = self.decide(url.path.removeprefix("/bucket").lstrip("/"), parse_qs(url.query), body)
        content = content.encode() if isinstance(content, str) else content
        self.send_response(status)
        self.send_header("Content-Length", str(len(content)))
        self.send_header("ETag", f'"{"5" * 32}-1"')
        self.end_headers()
        self.wfile.write(b"" if self.command == "HEAD" else content)

    do_DELETE = do_GET = do_HEAD = do_POST = do_PUT = answer

    def log_message(self, *_: object) -> None:
        pass


@pytest.fixture
def bucket(monkeypatch: pytest.MonkeyPatch) -> Iterator[Bucket]:
    monkeypatch.delenv("AWS_CA_BUNDLE", raising=False)  # with this variable, rclone 1.60 refuses every S3 remote
    with Bucket() as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        yield server
        server.shutdown()


def write_config(directory: Path, endpoint: str) -> str:
    offsite = f"[offsite]\ntype = s3\nprovider = Minio\nendpoint = {endpoint}\naccess_key_id = team\nsecret_access_key = example\n"
    return str(private_file(directory / "rclone.conf", f"{offsite}[short]\ntype = alias\nremote = offsite:bucket/team"))


def save(place: RclonePlace, directory: Path, name: SnapshotName) -> SavedCopy:
    (directory / "source").write_bytes(CONTENT)
    with (directory / "source").open("rb") as source:
        return save_copy(place, source, name, check_snapshot(BytesIO(CONTENT)).sha256, Retention(1, 0))


@pytest.mark.parametrize("path", [FOLDER.rstrip("/"), FOLDER, "short:"])
def test_user_of_one_folder_in_a_bucket_with_kms_saves_reads_and_removes(path: str, bucket: Bucket, tmp_path: Path) -> None:
    assert NAME is not None
    config = write_config(tmp_path, f"http://127.0.0.1:{bucket.server_port}")
    place = RclonePlace(path, config)
    assert place.list_files() == []
    bucket.objects[f"team/{NAME._replace(taken_at=NAME.taken_at - timedelta(days=1))}"] = CONTENT

    assert save(place, tmp_path, NAME).retention_problem is None
    assert bucket.objects == {f"team/{NAME}": CONTENT}
    assert check_copy(place, NAME, reads=True, deletes=True) == "saved"
    assert list(place.read_abouts([NAME])) == [NAME]
    assert Path(fetch_snapshot(Fetch(path, str(tmp_path / "got"), config, None)).file).read_bytes() == CONTENT
    assert bucket.forbidden == [], "rclone 1.60 goes on after a forbidden request, but 1.72 stops"


def test_copy_that_the_bucket_has_damaged_does_not_count(bucket: Bucket, tmp_path: Path) -> None:
    assert NAME is not None
    bucket.damages_uploads = True
    with pytest.raises(SnapshotFailed, match="the copy was read back, and it is damaged"):
        save(RclonePlace(FOLDER, write_config(tmp_path, f"http://127.0.0.1:{bucket.server_port}")), tmp_path, NAME)
    assert bucket.objects == {}


@pytest.mark.parametrize("trusted_in", ["rclone.d", "host", "nowhere"])
def test_private_ca_is_trusted_in_addition_to_those_of_the_host(
    trusted_in: str, bucket: Bucket, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    authority, context = Authority(), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*authority.issue(tmp_path, "bucket"))
    bucket.tls = context
    for directory in ("rclone.d", "host"):
        (tmp_path / directory).mkdir()
        (authority if directory == trusted_in else Authority(directory)).write(tmp_path / directory / "ca.pem")
    monkeypatch.setenv("SSL_CERT_DIR", str(tmp_path / "host"))
    place = RclonePlace(FOLDER, write_config(tmp_path, f"https://127.0.0.1:{bucket.server_port}"))
    if trusted_in == "nowhere":
        with pytest.raises(SnapshotFailed, match="certificate signed by unknown authority"):
            place.list_files()
    else:
        assert place.list_files() == []
