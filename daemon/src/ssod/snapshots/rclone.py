"""S3, SFTP, Azure and other storage as a place for snapshots, through the program rclone.

Credentials are only in rclone's configuration file. They are in no argument, and are removed from rclone's messages.
"""

import os
import re
import signal
import subprocess
import tempfile
from collections.abc import Collection, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import IO, cast

import msgspec

from ssod.core.durations import format_timestamp
from ssod.core.snapshots import SnapshotName
from ssod.errors import SnapshotFailed
from ssod.snapshots.file import HEAD_BYTES, About, read_heads

# ssod tries again by itself. With --s3-no-check-bucket, rclone needs no right to create buckets, and a typing error creates none.
_OPTIONS = ("--quiet", "--ask-password=false", "--retries=1", "--low-level-retries=2", "--s3-no-check-bucket")
# A bucket with Object Lock requires a checksum with each upload. From a pipe, rclone sends it only in a multipart upload.
# With KMS, an ETag is no MD5, and rclone would call the copy corrupted. places.py reads each copy back, and compares its SHA-256.
_UPLOAD_OPTIONS = ("--s3-upload-cutoff=0", "--s3-use-multipart-etag=false")
# Otherwise, rclone first asks whether the folder is a file. A user who is limited to the folder may not ask that. A slash at the
# end would do the same, but does not pass through a remote such as `alias`.
_IS_FOLDER = "--s3-no-head-object"
_TIMEOUTS = ("--contimeout=10s", "--timeout=60s")
# Beside the configuration. Debian's rclone has no setting of a remote for a CA.
_PRIVATE_CA = "rclone.d/ca.pem"
_DIRECTORY_NOT_FOUND = 3  # an exit code of rclone

_SECRET_SETTING_PATTERN = re.compile(r"^\s*\w*(?:pass|secret|key|token|sas|cred|string)\w*\s*[=:]\s*(\S.{3,}?)\s*$", re.M | re.I)
_URL_SECRET_PATTERN = re.compile(r"(?<=://)[^/\s]*@|(?<=\?)[^\s\"]*=[^\s\"]*")
_LOG_PREFIX_PATTERN = re.compile(r"^(?:<\d>|\d{4}/\d\d/\d\d \d\d:\d\d:\d\d )(?:(?:ERROR|NOTICE|CRITICAL) *: )?", re.M)


class _ListedFile(msgspec.Struct, rename="pascal"):
    name: str
    size: int


class RclonePlace:
    def __init__(self, path: str, config: str | None) -> None:
        self._path = path
        self._config = config

    def list_files(self) -> list[tuple[str, int]]:
        arguments = ("lsjson", _IS_FOLDER, "--files-only", "--no-modtime", "--no-mimetype", "--", self._path)
        with self._run(*arguments, accepted=(0, _DIRECTORY_NOT_FOUND)) as output:
            listing = output.read()
        is_found = listing.rstrip().endswith(b"]")
        return [(each.name, each.size) for each in msgspec.json.decode(listing, type=list[_ListedFile])] if is_found else []

    @contextmanager
    def open(self, name: str) -> Iterator[IO[bytes]]:
        with self._run("cat", "--", join_path(self._path, name)) as output:
            yield output

    def read_abouts(self, names: Collection[SnapshotName]) -> dict[SnapshotName, About]:
        """One process reads all files, to log in only once. It prints no names, so each description is matched by its content."""
        if not names:
            return {}
        by_head = {(name.series[-8:], format_timestamp(name.taken_at), name.size): name for name in names}
        arguments = ("cat", _IS_FOLDER, f"--head={HEAD_BYTES}", "--files-from-raw=-", "--", self._path)
        heads = b""
        with _memory_file() as wanted:
            wanted.write("".join(f"{name}\n" for name in names).encode())
            wanted.seek(0)
            with suppress(SnapshotFailed), self._run(*arguments, stdin=wanted) as output:  # it continues after a file that fails
                heads = output.read()
        abouts = {(about.environment_id[:8], about.taken_at, size): about for size, about in read_heads(heads)}
        return {name: abouts[head] for head, name in by_head.items() if head in abouts}

    def put(self, source: IO[bytes], name: SnapshotName) -> None:
        arguments = ("rcat", _IS_FOLDER, *_UPLOAD_OPTIONS, f"--size={name.size}", "--", join_path(self._path, str(name)))
        with self._run(*arguments, stdin=source):
            pass

    def delete(self, name: str) -> None:
        with self._run("deletefile", "--", join_path(self._path, name)):
            pass

    @contextmanager
    def _run(self, *arguments: str, stdin: IO[bytes] | None = None, accepted: tuple[int, ...] = (0,)) -> Iterator[IO[bytes]]:
        """Yields the output. If rclone fails, its error replaces that of the caller, who has read only a part."""
        command = ["rclone", *([f"--config={self._config}"] if self._config else []), *_OPTIONS, *_TIMEOUTS, *arguments]
        with _memory_file() as errors:
            try:
                process = subprocess.Popen(  # noqa: S603  no shell
                    command, stdin=stdin, stdout=subprocess.PIPE, stderr=errors, env=os.environ | self._ca_variables()
                )
            except FileNotFoundError:
                raise SnapshotFailed("rclone is not installed", next_step="install it, or run site.yml") from None
            try:
                with process:
                    yield cast("IO[bytes]", process.stdout)
            finally:
                if process.returncode not in (*accepted, -signal.SIGPIPE):
                    errors.seek(0)
                    message = self._clean_message(errors.read().decode(errors="replace")) or f"status {process.returncode}"
                    raise SnapshotFailed(f"rclone {arguments[0]} failed: {message}") from None

    def _ca_variables(self) -> dict[str, str]:
        """rclone still trusts the host's CAs, which other remotes may need. With --ca-cert, it would not."""
        ca = os.path.join(os.path.dirname(self._config), _PRIVATE_CA) if self._config else ""
        return {"SSL_CERT_FILE": ca} if os.path.exists(ca) else {}

    def _clean_message(self, message: str) -> str:
        try:
            settings = Path(self._config).read_text("utf-8", "replace") if self._config else ""
        except OSError as error:
            return f"{self._config} cannot be read: {error.strerror}"
        if "failed to load config file" in message.lower():  # rclone quotes the line, which may be a credential
            return "its configuration file has a mistake, or is encrypted; `rclone listremotes` says more"
        for secret in sorted(_SECRET_SETTING_PATTERN.findall(settings), key=len, reverse=True):
            message = message.replace(secret, "...")
        # An entry of the log can have several lines. The last entry has the reason.
        return " ".join(_URL_SECRET_PATTERN.sub("...", _LOG_PREFIX_PATTERN.split(message)[-1]).split())


def _memory_file() -> IO[bytes]:
    """A pipe could fill up, and so could the disk. Python has no `memfd_create` if it was built for an old C library."""
    return open(os.memfd_create("rclone"), "w+b") if hasattr(os, "memfd_create") else tempfile.TemporaryFile()


def join_path(place: str, name: str) -> str:
    return place + name if place.endswith((":", "/")) else f"{place}/{name}"
