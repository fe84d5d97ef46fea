"""Compares, replaces and restores the file of one delivery. The methods raise DeliveryError and SandboxOutdated."""

import errno
import os
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from ssod.deliveries import systemd
from ssod.deliveries.attributes import NO_ACL
from ssod.deliveries.errors import DeliveryError, DiskFull, SandboxOutdated
from ssod.deliveries.files import Destination, PresentFile, open_destination, resolve_permissions
from ssod.deliveries.jobs import Difference
from ssod.deliveries.plan import Delivery


class FileWriter:
    def __init__(self, delivery: Delivery, runtime_directory: str) -> None:
        self._delivery = delivery
        self._runtime_directory = runtime_directory
        self._has_validated = False
        self._directory = os.path.dirname(delivery.dest)
        self._had_directory = self._is_sandboxed = False
        with suppress(OSError, DeliveryError):
            is_read_only = os.statvfs(self._directory).f_flag & os.ST_RDONLY
            self._had_directory = True
            self._is_sandboxed = bool(is_read_only) and systemd.is_writable(self._directory)  # another start would not help

    @contextmanager
    def _destination(self) -> Iterator[Destination]:
        dest = self._delivery.dest
        try:
            with open_destination(dest) as destination:
                yield destination
        except OSError as error:
            # The unit of the service makes the directories below /run.
            is_made_at_start = error.errno == errno.ENOENT and self._had_directory and dest.startswith(("/run/", "/var/run/"))
            is_blocked = error.errno == errno.EROFS and not self._is_sandboxed and systemd.is_writable(self._directory)
            if is_made_at_start or is_blocked:
                raise SandboxOutdated(dest) from None
            next_step = ". Next: create its directory, or run site.yml" if error.errno == errno.ENOENT else ""
            kind = DiskFull if error.errno in (errno.ENOSPC, errno.EDQUOT) else DeliveryError
            raise kind(f"{dest} cannot be written: {error.strerror}{next_step}") from None

    def prepare(self, content: bytes) -> tuple[PresentFile | None, Difference]:
        """Validates the content. Returns the present file, and how it differs. Changes nothing."""
        permissions = resolve_permissions(self._delivery)
        with self._destination() as destination:
            present = destination.read()
        is_changed = present is None or present.is_link or self.decode(present.content) != content
        # Also check a current file once. Otherwise, a wrong command would be noticed only when a password has changed.
        if is_changed or not self._has_validated:
            self._validate(content)
            self._has_validated = True
        if present is None:
            return None, "missing"
        if is_changed:
            return present, "content"
        return present, "none" if present.permissions == permissions else "permissions"

    def stage(self, file: PresentFile) -> None:
        """Call `commit` or `discard` afterwards."""
        with self._destination() as destination:
            present = destination.read()
            # Whoever may write to the directory could plant a file whose ACL lets him read.
            is_trusted = present is not None and present.permissions.uid in (0, file.permissions.uid)
            destination.stage(file._replace(attributes=present.attributes if is_trusted else NO_ACL) if present else file)

    def commit(self) -> None:
        """Call `sync` afterwards."""
        with self._destination() as destination:
            destination.commit()

    def sync(self) -> None:
        with self._destination() as destination:
            destination.sync()

    def discard(self) -> None:
        """Raises nothing."""
        with suppress(DeliveryError, OSError), open_destination(self._delivery.dest) as destination:
            destination.discard()

    def restore(self, stored: PresentFile | None) -> None:
        """Put a file in place. None removes the file, except a credential: its unit could not start without one."""
        if not os.path.isdir(self._directory):
            return
        try:
            with self._destination() as destination:
                if stored is None and not self._delivery.credential:
                    destination.remove()
                present = destination.read()
            if stored is not None and (present is None or present._replace(attributes={}) != stored):
                self._put_back(stored)
        finally:
            self.discard()
        self.sync()

    def _put_back(self, stored: PresentFile) -> None:
        try:
            self.stage(stored)
        except DiskFull:
            # The unit is down until its old content is back. After a kill, the state file makes the service repeat this.
            with self._destination() as destination:
                if not destination.overwrite(stored):
                    raise
        else:
            self.commit()

    def encode(self, content: bytes) -> PresentFile:
        name = self._delivery.credential
        return PresentFile(systemd.encrypt_credential(name, content) if name else content, resolve_permissions(self._delivery), {})

    def decode(self, stored: bytes) -> bytes | None:
        return systemd.decrypt_credential(self._delivery.credential, stored) if self._delivery.credential else stored

    def _validate(self, content: bytes) -> None:
        """Check a copy that only root can reach. The owner of the real directory could replace the file, and root would read it."""
        delivery = self._delivery
        try:
            if delivery.credential:
                systemd.require_loadable(delivery.credential, content, self._runtime_directory)
            if delivery.validate:
                with tempfile.TemporaryDirectory(prefix="validate-", dir=self._runtime_directory) as directory:
                    copy = Path(directory, os.path.basename(delivery.dest))
                    copy.touch(0o600)
                    copy.write_bytes(content)
                    systemd.validate(delivery.validate, str(copy))
        except OSError as error:
            raise DeliveryError(f"a copy to be checked cannot be written to {self._runtime_directory}: {error.strerror}") from None
