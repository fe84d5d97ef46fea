"""Serves ssod's part of the OpenBao API on a loopback port, and decides which callers are refused there. SECURITY.md describes who
could reach this port.
"""

from ssod.api.connection_peer import LoopbackPeer, Peer
from ssod.api.loopback_listener import LoopbackApp
from ssod.api.request_parser import Headers
from ssod.errors import Forbidden, UnknownCaller
from ssod.openbao.app import LOGIN_PATH_PATTERN, OpenBaoApp, has_client_header

# Clients request these paths before they have a token.
_TOKENLESS_HEALTH_PATHS = frozenset({"/v1/sys/health", "/v1/sys/init", "/v1/sys/leader", "/v1/sys/seal-status"})

# Most proxies add one of these headers. Envoy, for example, adds only X-Forwarded-Proto.
_PROXY_HEADERS = (b"x-forwarded-", b"forwarded", b"via", b"x-real-ip")


class LoopbackOpenBaoApp(OpenBaoApp, LoopbackApp):
    """For programs that run as a user of this host."""

    wrong_host_message = "this port answers only requests for loopback addresses"
    wrong_host_hint = "use http://127.0.0.1:PORT as the address"

    def check_origin(self, path: str, headers: Headers, peer: Peer) -> None:
        """Also raises Forbidden if a web site or a proxy may have sent the request, and UnknownCaller if its user is not known."""
        super().check_origin(path, headers, peer)
        path = path.replace("//", "/")  # see _OPENBAO_PATH_PATTERN in app.py
        if path in _TOKENLESS_HEALTH_PATHS:
            return
        if not has_client_header(headers) and not LOGIN_PATH_PATTERN.fullmatch(path):
            raise Forbidden(
                "the request has no X-Vault-Request, X-Vault-Token or Authorization: Bearer, and so a web site may have sent it",
                next_step="give the client any word as its token, such as `none`",
            )
        if any(name.startswith(_PROXY_HEADERS) for name in headers):
            raise Forbidden(
                "the request came through a proxy, which hides who sent it",
                next_step="let the client connect directly: set no_proxy=127.0.0.1,localhost",
            )
        if peer == LoopbackPeer(None):
            raise UnknownCaller(
                "the kernel does not say which user made this connection",
                next_step="keep the connection and its sending side open until the answer arrives, or use the unix socket",
            )
