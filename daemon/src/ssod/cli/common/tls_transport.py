"""Sends the requests of `ssoctl` to the servers in client.toml."""

from pathlib import Path

from ssod.cli.common.client import no_response_error
from ssod.cli.common.errors import NotAllowed, UsageError
from ssod.cli.common.steps import ChangeStep
from ssod.client.errors import Unreachable
from ssod.client.exchange import Request
from ssod.remote import ClientConfig, RemoteClient, read_client_config

# These POST requests change nothing, so the next server may get them after a lost answer.
_REPEATABLE_PATHS = frozenset({"/v1/encrypt", "/v1/decrypt"})
UNREACHABLE_NEXT_STEP = (
    "run status.yml, and check the firewall. If the servers run, renew this host's certificate with renew_certificates.yml"
)


def load_client_config(path: Path) -> ClientConfig:
    """Also checks the certificate and its key. Raises UsageError, NotAllowed."""
    try:
        config = read_client_config(path)
        config.load_tls_context()
    except PermissionError as error:
        raise NotAllowed(
            f"your user may not read {error.filename}", next_step="run this as root, or as a member of sso_client_group"
        ) from None
    except OSError as error:
        subject = error.filename or f"the certificate or the key in {path}"
        raise UsageError(f"{subject} cannot be read: {error.strerror}", next_step="run site.yml for this host") from None
    except ValueError as error:
        raise UsageError(f"{path} is not valid: {error}", next_step="run site.yml for this host") from None
    return config


class TlsTransport:
    def __init__(self, config_path: Path) -> None:
        self._client = RemoteClient(load_client_config(config_path))

    def exchange(self, method: str, path: str, payload: bytes, timeout: float, step: ChangeStep | None) -> tuple[int, bytes]:
        is_repeatable = method == "GET" or path in _REPEATABLE_PATHS
        request = Request(method, path, dict, repeatable=is_repeatable)
        request.body = payload
        request.headers |= {"Content-Length": str(len(payload)), **({"Content-Type": "application/json"} if payload else {})}
        try:
            # Do not wait long for a server that hangs, if the next one can answer instead.
            response = self._client.send(request, 0.0 if is_repeatable else max(0.0, timeout - self._client.timeout))
        except Unreachable as error:
            raise no_response_error(
                f"no server answers: {error}", step if error.perhaps_done else None, UNREACHABLE_NEXT_STEP
            ) from None
        return response.status, response.body
