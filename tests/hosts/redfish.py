"""A small Redfish service. It shows the hosts of one environment as systems, and really switches their power."""

from __future__ import annotations

import base64
import hmac
import json
import socketserver
import ssl
from collections.abc import Callable
from datetime import UTC, datetime
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler
from pathlib import Path

from . import bmc, network
from .environments import Environment, Host
from .errors import HostsError, UsageError

ROOT = bmc.SYSTEMS.rpartition("/")[0]
RESET = "Actions/ComputerSystem.Reset"
Json = dict[str, object]


def serve(directory: Path) -> None:
    """Answer requests until this process is ended."""
    environment = Environment(directory.name)
    if environment.number is None:
        raise UsageError(f"there is no environment in {directory}")
    with _Server(directory, str(network.network_of(environment.number)[1])) as server:
        server.serve_forever()


class _Server(socketserver.ThreadingMixIn, socketserver.TCPServer):
    allow_reuse_address = True
    daemon_threads = True
    request_queue_size = 64

    def __init__(self, directory: Path, address: str) -> None:
        super().__init__((address, bmc.PORT), _Handler)
        self.directory = directory
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*bmc.certificate(directory))
        # Do the handshake with the first read, in the connection's own thread, so that a slow client does not block the others.
        self.socket = context.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)

    @property
    def authorization(self) -> str:
        """A test may change the password in its file."""
        access = bmc.fence_parameters(self.directory, "", "")
        credentials = f"{access['username']}:{access['password']}".encode()
        return f"Basic {base64.b64encode(credentials).decode()}"


class _Handler(BaseHTTPRequestHandler):
    server: _Server
    timeout = 10
    # Send each answer with a single write. Two writes would wait for each other for 40 ms (Nagle's algorithm and delayed acknowledgements).
    wbufsize = -1

    def do_GET(self) -> None:
        """Answer with the systems or with the state of one."""
        self._respond(self._read)

    def do_POST(self) -> None:
        """Switch the power of a system."""
        self._respond(self._reset)

    def _respond(self, handler: Callable[[Environment, list[str]], tuple[HTTPStatus, Json]]) -> None:
        """Run `handler` if the client has the password. `handler` gets the environment and the parts of the path below /Systems."""
        path = self.path.rstrip("/")
        try:
            if not hmac.compare_digest(self.headers.get("Authorization", ""), self.server.authorization):
                status, body = _error_response(HTTPStatus.UNAUTHORIZED, "the user name or the password is wrong")
            elif path == ROOT:
                status, body = HTTPStatus.OK, {"@odata.id": ROOT, "Systems": {"@odata.id": bmc.SYSTEMS}}
            elif f"{path}/".startswith(f"{bmc.SYSTEMS}/"):
                # Read the environment again, because `up` may have added hosts.
                parts = path.removeprefix(bmc.SYSTEMS).strip("/").split("/", 1)
                status, body = handler(Environment(self.server.directory.name), [part for part in parts if part])
            else:
                status, body = _error_response(HTTPStatus.NOT_FOUND, f"nothing is at {path}")
        except UsageError as error:
            status, body = _error_response(HTTPStatus.NOT_FOUND, str(error))
        except HostsError as error:
            status, body = _error_response(HTTPStatus.INTERNAL_SERVER_ERROR, str(error))
        text = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    def _read(self, environment: Environment, parts: list[str]) -> tuple[HTTPStatus, Json]:
        if not parts:
            members = [{"@odata.id": f"{bmc.SYSTEMS}/{host.name}"} for host in environment.hosts]
            return HTTPStatus.OK, {"@odata.id": bmc.SYSTEMS, "Members": members}
        if len(parts) > 1:
            return _error_response(HTTPStatus.NOT_FOUND, f"nothing is at {self.path}")
        host = environment.host(parts[0])
        path = f"{bmc.SYSTEMS}/{host.name}"
        reset = {"target": f"{path}/{RESET}", "ResetType@Redfish.AllowableValues": list(_RESETS)}
        power = "On" if environment.is_on(host) else "Off"
        actions = {"#ComputerSystem.Reset": reset}
        return HTTPStatus.OK, {"@odata.id": path, "Id": host.name, "PowerState": power, "Actions": actions}

    def _reset(self, environment: Environment, parts: list[str]) -> tuple[HTTPStatus, Json]:
        if parts[1:] != [RESET]:
            return _error_response(HTTPStatus.METHOD_NOT_ALLOWED, f"nothing can be done at {self.path}")
        host = environment.host(parts[0])
        try:
            reset_type = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))))["ResetType"]
            handler = _RESETS[reset_type]
        except ValueError, KeyError, TypeError:
            return _error_response(HTTPStatus.BAD_REQUEST, f"ResetType must be one of {', '.join(_RESETS)}")
        handler(environment, host)
        self._record(host.name, reset_type)
        return HTTPStatus.OK, {}

    def _record(self, system: str, action: str) -> None:
        """Log the action and its time. The reports of the failover tests use these lines."""
        line = {"at": datetime.now(UTC).isoformat(timespec="milliseconds"), "system": system, "action": action}
        with (self.server.directory / "redfish.log").open("a") as log:
            log.write(json.dumps(line) + "\n")


def _restart(environment: Environment, host: Host) -> None:
    environment.off(host)
    environment.on(host)


_RESETS: dict[str, Callable[[Environment, Host], object]] = {
    "On": Environment.on,
    "ForceOff": Environment.off,
    "ForceRestart": _restart,
}


def _error_response(status: HTTPStatus, message: str) -> tuple[HTTPStatus, Json]:
    return status, {"error": {"code": "Base.1.0.GeneralError", "message": message}}
