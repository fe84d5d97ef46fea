"""Sends the requests of `ssoctl` to the servers in client.toml."""

import ssl
from pathlib import Path

from ssod.cli.common.client import no_response_error
from ssod.cli.common.errors import NotAllowed, UsageError
from ssod.cli.common.session import CLIENT_CONFIG, CLIENT_CONFIG_VARIABLE
from ssod.cli.common.steps import ChangeStep
from ssod.client.errors import Unreachable
from ssod.client.exchange import Request
from ssod.remote import ClientConfig, EncryptedFile, RemoteClient, read_client_config

# These POST requests change nothing, so the next server may get them after a lost answer.
_REPEATABLE_PATHS = frozenset({"/v1/encrypt", "/v1/decrypt"})
UNREACHABLE_NEXT_STEP = (
    "run status.yml, and check the firewall. If the servers run, renew this host's certificate with renew_certificates.yml"
)
# For the client.toml of a person or a program.
_ISSUE_AGAIN = "run issue_certificate.yml again, and copy its folder here"


def load_client_config(path: Path) -> ClientConfig:
    """Also checks the certificate and its key. Raises UsageError, NotAllowed."""
    is_of_host = path == Path(CLIENT_CONFIG)
    next_step = "run site.yml for this host" if is_of_host else f"check {CLIENT_CONFIG_VARIABLE}, or {_ISSUE_AGAIN}"
    try:
        config = read_client_config(path)
        config.load_tls_context()
    except PermissionError as error:
        next_step = "run this as root, or as a member of sso_client_group" if is_of_host else "check its owner and its mode"
        raise NotAllowed(f"your user may not read {error.filename}", next_step=next_step) from None
    except EncryptedFile as error:
        raise UsageError(
            f"{error.filename} cannot be read: {error.strerror}", next_step=f"in your own copy of the folder, run: {error.command}"
        ) from None
    except ssl.SSLError as error:
        raise UsageError(
            f"the files in {path} are not a certificate, its key and a CA in PEM ({error.reason or error.library})",
            next_step=next_step,
        ) from None
    except OSError as error:
        raise UsageError(f"{error.filename or path} cannot be read: {error.strerror}", next_step=next_step) from None
    except ValueError as error:
        raise UsageError(f"{path} is not valid: {error}", next_step=next_step) from None
    return config


class TlsTransport:
    def __init__(self, config_path: Path) -> None:
        self._client = RemoteClient(load_client_config(config_path))
        self._next_step = UNREACHABLE_NEXT_STEP
        if config_path != Path(CLIENT_CONFIG):
            self._next_step = f"check the addresses in {config_path}, and the firewall. If the servers run, {_ISSUE_AGAIN}"

    def exchange(self, method: str, path: str, payload: bytes, timeout: float, step: ChangeStep | None) -> tuple[int, bytes]:
        is_repeatable = method == "GET" or path in _REPEATABLE_PATHS
        request = Request(method, path, dict, repeatable=is_repeatable)
        request.body = payload
        request.headers |= {"Content-Length": str(len(payload)), **({"Content-Type": "application/json"} if payload else {})}
        try:
            # Do not wait long for a server that hangs, if the next one can answer instead.
            response = self._client.send(request, 0.0 if is_repeatable else max(0.0, timeout - self._client.timeout))
        except Unreachable as error:
            raise no_response_error(f"no server answers: {error}", step if error.perhaps_done else None, self._next_step) from None
        return response.status, response.body
