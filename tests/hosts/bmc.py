"""The management controller of an environment: its certificate, password and process."""

from __future__ import annotations

import os
import secrets
import signal
import socket
import subprocess
import sys
from contextlib import suppress
from pathlib import Path

from .errors import HostFailed
from .machines import tail
from .system import command_lines, remove_tree, run, wait_until, write

PORT = 8443
USERNAME = "admin"
SYSTEMS = "/redfish/v1/Systems"
COMMAND = "serve-redfish"

# Python 3.13 requires a key usage in CA certificates, and key identifiers in the certificates that they issue.
EXTENSIONS = """[req]
distinguished_name = name
[name]
[authority]
basicConstraints = critical, CA:TRUE
keyUsage = critical, keyCertSign
subjectKeyIdentifier = hash
[server]
basicConstraints = critical, CA:FALSE
extendedKeyUsage = serverAuth
subjectKeyIdentifier = hash
authorityKeyIdentifier = keyid
subjectAltName = IP:{address}
"""


def start(directory: Path, address: str) -> None:
    """Start the controller of an environment and wait until it answers. It keeps running after this process has ended."""
    if not _controller_dir(directory).exists():
        _create_credentials(directory, address)
    if _find_process(directory) is not None:
        return
    log = _controller_dir(directory) / "server.log"
    with log.open("ab") as output:
        subprocess.Popen(
            [sys.executable, "-B", str(Path(__file__).with_name("__main__.py")), COMMAND, str(directory)],
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=output,
            start_new_session=True,
            cwd="/",
        )

    def is_answering() -> bool:
        with suppress(OSError), socket.create_connection((address, PORT), timeout=1):
            return True
        return False

    if not wait_until(is_answering, 15):
        raise HostFailed(f"nothing answers on {address} port {PORT}; the Redfish stand-in says:\n{tail(log)}")


def stop(directory: Path) -> None:
    """Stop the controller. Its certificate and password stay."""
    process = _find_process(directory)
    if process is not None:
        with suppress(ProcessLookupError):
            os.kill(process, signal.SIGKILL)
        if not wait_until(lambda: _find_process(directory) is None, 5):
            raise HostFailed(f"the Redfish stand-in of {directory} does not end (process id {process})")


def authority(directory: Path) -> str:
    """The certificate of the CA that the environment's hosts trust."""
    return (_controller_dir(directory) / "authority.pem").read_text()


def certificate(directory: Path) -> tuple[Path, Path]:
    """The files of the controller's certificate and key."""
    return _controller_dir(directory) / "server.pem", _controller_dir(directory) / "server.key"


def fence_parameters(directory: Path, address: str, system: str) -> dict[str, str | int]:
    """Everything that a fence agent needs to power off one system."""
    password = (_controller_dir(directory) / "password").read_text()
    path = f"{SYSTEMS}/{system}"
    return {"address": address, "port": PORT, "username": USERNAME, "password": password, "system": path}


def _create_credentials(directory: Path, address: str) -> None:
    new = directory / "redfish.new"
    remove_tree(new)
    new.mkdir(mode=0o700)
    write(new / "password", secrets.token_urlsafe(18), 0o600)
    write(new / "extensions", EXTENSIONS.format(address=address))
    request = ["openssl", "req", "-x509", "-config", str(new / "extensions"), "-days", "3650", "-nodes"]
    request += ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1"]
    issuer = ["-CA", str(new / "authority.pem"), "-CAkey", str(new / "authority.key")]
    for name, subject, by in (("authority", directory.name, []), ("server", address, issuer)):
        files = ["-keyout", str(new / f"{name}.key"), "-out", str(new / f"{name}.pem")]
        run([*request, *by, "-subj", f"/O=testhosts/CN={subject}", "-extensions", name, *files])
    new.rename(_controller_dir(directory))


def _find_process(directory: Path) -> int | None:
    command = [COMMAND, str(directory)]
    return next((process for process, arguments in command_lines() if arguments[-2:] == command), None)


def _controller_dir(directory: Path) -> Path:
    return directory / "redfish"
