# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Installs a certificate that a tool such as certbot has renewed on this host, if it passes the checks of the playbooks.

A timer runs `renewal.py SETTINGS.json` as root. This program never changes the trusted CAs, because all hosts must agree on them.
"""

from __future__ import annotations

import contextlib
import dataclasses
import datetime
import grp
import json
import os
import pwd
import secrets
import stat
import subprocess
import sys
import typing as t
from pathlib import Path

from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import (
    certificate_expiry,
    certificate_key_hash,
    certificate_valid_from,
    load_certificates,
)
from ansible_collections.holdfast.sso.plugins.module_utils._pki.openssl import openssl_verify_errors
from ansible_collections.holdfast.sso.plugins.module_utils._pki.validate import CertificateRequirements, PemFile, certificate_errors

# A tool writes the key and the certificate one after the other. So a fault in files that are younger than this is not reported yet.
SETTLING_TIME = datetime.timedelta(seconds=10)
# A renewal is overdue in a certificate's last days. Tools renew when a third of its life is left, so a short one is overdue later.
OVERDUE_TIME = datetime.timedelta(days=21)
OVERDUE_SHARE_OF_LIFE = 0.25
# ssod reads this setting of PostgreSQL (POSTGRESQL_FLAG in its node/renewal_watch.py), because PostgreSQL's host may have no ssod.
POSTGRESQL_FLAG = b"# Written by holdfast.sso: see `journalctl -u holdfast-certificate-postgresql`.\nholdfast.certificate_not_renewed = on\n"


@dataclasses.dataclass(frozen=True)
class Settings:
    """The settings of one service. `certificate` and `key` are the tool's files, and `directory` has the installed ones."""

    certificate: str
    key: str
    directory: str
    owner: str
    group: str
    key_mode: str
    requirements: CertificateRequirements
    is_ssod: bool
    server_keys: str  # the list of the keys that ssod uses
    reload: list[str]  # a command; it must succeed if the service is stopped
    postgresql_flag: str  # a file that PostgreSQL reads as settings, or nothing

    def installed(self, name: str) -> Path:
        return Path(self.directory, name)


class StillChanging(Exception):
    """The tool may not have written all files yet."""


def read_settings(path: str) -> Settings:
    document = json.loads(Path(path).read_bytes())
    paths = {name: os.path.expanduser(document[name]) for name in ("certificate", "key")}
    return Settings(**document | paths | {"requirements": CertificateRequirements(**document["requirements"])})


def renew(settings: Settings, now: datetime.datetime) -> str:
    """Install and load new files. Returns what is wrong, or nothing, and leaves that where ssod finds it. The next run completes an
    interrupted one.
    """
    if not settings.installed("server.key").exists():
        return ""  # the playbook installs the first files
    try:
        problem = _install_if_changed(settings, now)
    except StillChanging:
        return ""
    problems = [problem, _set_postgresql_flag(settings, bool(problem)), _reload_if_requested(settings)]
    if problems[-1]:
        problems.append(_set_postgresql_flag(settings, True))  # PostgreSQL shows it when somebody else reloads it
    problem = " ".join("; ".join(dict.fromkeys(filter(None, problems))).split())
    _write_or_delete(settings.installed("not-renewed"), problem.encode())
    return problem


def _set_postgresql_flag(settings: Settings, is_on: bool) -> str:
    """Returns what is wrong, because a fault here must not prevent the reload."""
    if settings.postgresql_flag and Path(settings.postgresql_flag).exists() != is_on:
        _request_reload(settings)
        try:
            _write_or_delete(Path(settings.postgresql_flag), POSTGRESQL_FLAG if is_on else b"")
        except OSError as error:
            return f"{settings.postgresql_flag} cannot be changed: {error.strerror}"
    return ""


def _install_if_changed(settings: Settings, now: datetime.datetime) -> str:
    try:
        certificate, key = (PemFile(path, Path(path).read_bytes()) for path in (settings.certificate, settings.key))
        if (certificate.content, key.content) == (_read_if_exists(settings.installed("server.pem")), settings.installed("server.key").read_bytes()):
            # ssod watches its own expiry.
            return "; ".join(_key_owner_errors(settings, certificate)) if settings.is_ssod else _overdue_problem(certificate, now)
        errors = _find_errors(settings, certificate, key, now)
        if not errors:
            _install(settings, certificate, key)
            return ""
    except OSError as error:
        errors = [f"{error.filename or settings.directory}: {error.strerror}"]
    except Exception as error:  # pylint: disable=broad-exception-caught  # cryptography has many unrelated exceptions for a damaged certificate
        errors = [f"{settings.certificate} or {settings.key} cannot be used: {type(error).__name__}"]
    if any(abs(now - _changed_at(Path(path))) < SETTLING_TIME for path in (settings.certificate, settings.key)):
        raise StillChanging
    return f"the new certificate was refused, and the old one stays: {'; '.join(errors)}"


def _find_errors(settings: Settings, certificate: PemFile, key: PemFile, now: datetime.datetime) -> list[str]:
    trusted = PemFile(str(settings.installed("ca.pem")), settings.installed("ca.pem").read_bytes())
    return (
        certificate_errors(certificate, key, trusted, settings.requirements, now)
        or openssl_verify_errors(certificate, trusted, settings.requirements.usages)
        or _key_owner_errors(settings, certificate)
    )


def _key_owner_errors(settings: Settings, certificate: PemFile) -> list[str]:
    """Servers know each other by their keys, and only a playbook can tell all of them a new one."""
    key_hash, listed = certificate_key_hash(load_certificates(certificate.content)[0]), _read_if_exists(Path(settings.server_keys))
    is_listed = key_hash.encode() in listed
    if not settings.is_ssod:
        return [f"{settings.key} is a key of ssod, with which this service could get the master secret: give it another key"] if is_listed else []
    # The installed certificate is not enough, because a playbook installs it before it writes the list.
    if (is_listed or not listed) and key_hash == certificate_key_hash(load_certificates(settings.installed("server.pem").read_bytes())[0]):
        return []
    return [f"{settings.key} is a new key, which the other servers do not know: run renew_certificates.yml, and renew with certbot's --reuse-key from now on"]


def _overdue_problem(certificate: PemFile, now: datetime.datetime) -> str:
    leaf = load_certificates(certificate.content)[0]
    end = certificate_expiry(leaf)
    is_overdue = end - now < min(OVERDUE_TIME, (end - certificate_valid_from(leaf)) * OVERDUE_SHARE_OF_LIFE)
    return f"{certificate.path} is valid only until {end:%Y-%m-%d %H:%M} UTC: check the tool that renews it" if is_overdue else ""


def _changed_at(path: Path) -> datetime.datetime:
    """When a file was written, or a link to it was replaced or deleted."""
    for candidate in (path, path.parent):
        with contextlib.suppress(OSError):
            return datetime.datetime.fromtimestamp(max(candidate.lstat().st_ctime, candidate.stat().st_ctime), datetime.timezone.utc)
    return datetime.datetime.fromtimestamp(0, datetime.timezone.utc)


def _install(settings: Settings, certificate: PemFile, key: PemFile) -> None:
    """Write both files before replacing the first, so that a full disk cannot leave a key without its certificate."""
    key_file, certificate_file = settings.installed("server.key"), settings.installed("server.pem")
    owner = (pwd.getpwnam(settings.owner).pw_uid, grp.getgrnam(settings.group).gr_gid)
    with _staged(key_file, key.content, int(settings.key_mode, 8), owner) as replace_key, _staged(certificate_file, certificate.content) as replace_certificate:
        _request_reload(settings)
        replace_key()
        replace_certificate()
    print(f"installed {certificate.path} in {settings.directory}")


def _request_reload(settings: Settings) -> None:
    _write_or_delete(settings.installed("reload-needed"), b"The service has not read its files yet.\n")


def _reload_if_requested(settings: Settings) -> str:
    if not settings.installed("reload-needed").exists():
        return ""
    if settings.reload:
        done = subprocess.run(settings.reload, capture_output=True, text=True, errors="replace", check=False)
        if done.returncode != 0:
            return f"the service could not be reloaded: {done.stderr}"
    _write_or_delete(settings.installed("reload-needed"), b"")
    return ""


def _read_if_exists(path: Path) -> bytes:
    return path.read_bytes() if path.exists() else b""


@contextlib.contextmanager
def _opened_directory(path: Path) -> t.Iterator[int]:
    """A descriptor for all changes in a directory. A service may own a part of the path, as postgres owns /etc/postgresql, and could
    make root write anywhere with a link. So this follows a link only in a directory that nobody but root can change.
    """
    with contextlib.ExitStack() as stack:
        descriptor, follows_link = None, True
        for name in path.absolute().parts:
            try:
                descriptor = os.open(name, os.O_RDONLY | os.O_DIRECTORY | (0 if follows_link else os.O_NOFOLLOW), dir_fd=descriptor)
            except NotADirectoryError as error:
                raise OSError(error.errno, f"{name} must be a directory, not a link or a file", str(path)) from None
            stack.callback(os.close, descriptor)
            status = os.fstat(descriptor)
            follows_link = status.st_uid == 0 and not status.st_mode & (stat.S_IWGRP | stat.S_IWOTH)
        yield t.cast("int", descriptor)


@contextlib.contextmanager
def _staged(destination: Path, content: bytes, mode: int = 0o644, owner: tuple[int, int] = (-1, -1)) -> t.Iterator[t.Callable[[], None]]:
    """Write a new file beside `destination`, and yield the function that puts it in its place."""
    name = f".{destination.name}.{secrets.token_hex(8)}"
    with _opened_directory(destination.parent) as directory:
        descriptor = os.open(name, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600, dir_fd=directory)
        try:
            with open(descriptor, "wb") as stream:
                stream.write(content)
                stream.flush()
                os.fchown(descriptor, *owner)
                os.fchmod(descriptor, mode)
                os.fsync(descriptor)

            def replace() -> None:
                os.replace(name, destination.name, src_dir_fd=directory, dst_dir_fd=directory)
                os.fsync(directory)

            yield replace
        finally:
            with contextlib.suppress(FileNotFoundError):
                os.unlink(name, dir_fd=directory)


def _write_or_delete(path: Path, content: bytes) -> None:
    """Replace a file in one step. Without content, delete it."""
    if not content:
        with contextlib.suppress(FileNotFoundError), _opened_directory(path.parent) as directory:
            os.unlink(path.name, dir_fd=directory)
    elif content != _read_if_exists(path):
        with _staged(path, content) as replace:
            replace()


if __name__ == "__main__":
    sys.exit(renew(read_settings(sys.argv[1]), datetime.datetime.now(datetime.timezone.utc)) or None)
