"""Brings the file of one delivery up to date, or leaves it as it is."""

import errno
import os
import tempfile
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from ssod.deliveries import systemd
from ssod.deliveries.errors import DeliveryError, SandboxOutdated
from ssod.deliveries.files import open_destination, resolve_permissions
from ssod.deliveries.plan import Delivery


class FileWriter:
    def __init__(self, delivery: Delivery, runtime_directory: str) -> None:
        self._delivery = delivery
        self._runtime_directory = runtime_directory
        self._has_validated = False
        self._was_read_only = False
        with suppress(OSError):
            self._was_read_only = bool(os.statvfs(os.path.dirname(delivery.dest)).f_flag & os.ST_RDONLY)

    def write(self, content: bytes, before_change: Callable[[], None]) -> bool:
        """Returns whether the content has changed. `before_change` runs when only the rename is left.

        Raises DeliveryError, SandboxOutdated.
        """
        delivery = self._delivery
        permissions = resolve_permissions(delivery)
        try:
            with open_destination(delivery.dest) as destination:
                present = destination.read()
                is_changed = present is None or self._open(present.content) != content
                # Also check a current file once. Otherwise, a wrong command would be noticed only when a password has changed.
                if delivery.validate and (is_changed or not self._has_validated):
                    self._validate(content)
                    self._has_validated = True
                if present is not None and not is_changed and present.permissions == permissions:
                    return False
                stored = systemd.encrypt_credential(delivery.credential, content) if delivery.credential else content
                with destination.replacing(stored, permissions):
                    if is_changed:
                        before_change()
        except OSError as error:
            if error.errno == errno.EROFS and not self._was_read_only:
                raise SandboxOutdated(delivery.dest) from None
            next_step = ". Next: create its directory, or run site.yml" if error.errno == errno.ENOENT else ""
            raise DeliveryError(f"{delivery.dest} cannot be written: {error.strerror}{next_step}") from None
        return is_changed

    def _open(self, stored: bytes) -> bytes | None:
        return systemd.decrypt_credential(self._delivery.credential, stored) if self._delivery.credential else stored

    def _validate(self, content: bytes) -> None:
        """Check a copy that only root can reach. The owner of the real directory could replace the file, and root would read it."""
        with tempfile.TemporaryDirectory(dir=self._runtime_directory) as directory:
            copy = Path(directory, os.path.basename(self._delivery.dest))
            copy.touch(0o600)
            copy.write_bytes(content)
            systemd.validate(self._delivery.validate, str(copy))
