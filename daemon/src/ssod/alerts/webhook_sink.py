"""The webhook for events: one request for each event. Only the status of the answer is used."""

import asyncio
import ssl

import httpcore

from ssod.common.ports import AlertDeliveryFailed
from ssod.errors import ConfigurationRefused
from ssod.system.tls_files import pem_file_error

# The time limit from the first packet to the status of the answer (seconds).
WEBHOOK_TIMEOUT = 5.0


class WebhookSink:
    """`ca` is a file with the CAs for checking the webhook's certificate; None means those of the system. `client_certificate` is a
    certificate and its key, for a webhook that wants to identify this server.
    """

    def __init__(self, url: str, ca: str | None, client_certificate: tuple[str, str], timeout: float = WEBHOOK_TIMEOUT) -> None:
        self._url = url
        self._ca = ca
        self._client_certificate = client_certificate
        self._timeout = timeout

    async def __call__(self, body: bytes) -> None:
        """Raises AlertDeliveryFailed. A redirection is not followed, and counts as a failure."""
        try:
            async with asyncio.timeout(self._timeout):
                status = await self._post(body)
        except (TimeoutError, httpcore.TimeoutException):
            raise AlertDeliveryFailed(f"no answer within {self._timeout:g} s") from None
        except (httpcore.NetworkError, httpcore.ProtocolError, OSError, ValueError, ConfigurationRefused) as error:
            raise AlertDeliveryFailed(str(error) or type(error).__name__) from None
        if not 200 <= status < 300:
            raise AlertDeliveryFailed(f"it answered {status}")

    async def _post(self, body: bytes) -> int:
        context = await asyncio.to_thread(self._create_tls_context)
        headers: dict[bytes | str, bytes | str] = {"content-type": "application/json", "user-agent": "ssod"}
        async with (
            httpcore.AsyncConnectionPool(context) as pool,
            pool.stream("POST", self._url, headers=headers, content=body) as response,
        ):
            return response.status

    def _create_tls_context(self) -> ssl.SSLContext:
        """Read the certificates again for each message, because a file may have been renewed. Do this outside the event loop,
        because reading all CAs of the system takes time.
        """
        # ssl.create_default_context would refuse a CA without key usage from Python 3.13 on; earlier versions accept it.
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
        if self._ca is None:
            context.load_default_certs()
        else:
            try:
                context.load_verify_locations(self._ca)
            except OSError as error:
                raise pem_file_error(self._ca, "CERTIFICATE", error) from None
        context.load_cert_chain(*self._client_certificate)
        return context
