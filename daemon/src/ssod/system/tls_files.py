"""Reads the files that TLS needs. If one cannot be used, the error names the file and the reason."""

import codecs
import re
import ssl
from pathlib import Path
from typing import NamedTuple

from cryptography import x509

from ssod.config import TlsConfig
from ssod.core.server_keys import ServerKeys, parse_server_keys
from ssod.core.text import VAULT_HEADER, detect_encoding
from ssod.errors import ConfigurationRefused

_INDENTED_LINE_PATTERN = re.compile(rb"^[ \t]+\S", re.MULTILINE)
_PEM_BOUNDARY_PATTERN = re.compile(rb"^-----(?:BEGIN|END) [^-\r\n]+-----[ \t]*\r?$", re.MULTILINE)


class TlsCertificates(NamedTuple):
    """`own` is this side's certificate. `intermediates` holds the intermediate CAs that go to the peer with it."""

    own: x509.Certificate
    intermediates: list[x509.Certificate]
    authorities: list[x509.Certificate]


def read_certificates(files: TlsConfig) -> TlsCertificates:
    """Raises ConfigurationRefused."""
    own, *intermediates = _read_pem_certificates(files.certificate)
    return TlsCertificates(own, intermediates, _read_pem_certificates(files.ca))


def _read_pem_certificates(path: str) -> list[x509.Certificate]:
    try:
        return x509.load_pem_x509_certificates(Path(path).read_bytes())
    except (OSError, ValueError) as error:
        raise pem_file_error(path, "CERTIFICATE", error) from None


def read_server_keys(path: str) -> ServerKeys | None:
    """None if there is no such file. Raises ConfigurationRefused."""
    try:
        return parse_server_keys(Path(path).read_text(encoding="utf-8"))
    except FileNotFoundError:
        return None
    except OSError as error:
        raise _tls_config_error(f"{path}: {error.strerror}") from None
    except ValueError as error:
        raise _tls_config_error(f"{path}: {error}; run renew_certificates.yml") from None


def load_tls_files_into_context(context: ssl.SSLContext, files: TlsConfig) -> None:
    """Load the files into `context`. Raises ConfigurationRefused."""
    try:
        context.load_verify_locations(files.ca)
    except OSError as error:  # this includes ssl.SSLError
        raise pem_file_error(files.ca, "CERTIFICATE", error) from None
    try:
        context.load_cert_chain(files.certificate, files.key, password=_empty_key_passphrase)
    except (OSError, ValueError) as error:
        if getattr(error, "reason", None) == "KEY_VALUES_MISMATCH":
            raise _tls_config_error(f"{files.key} is not the key of the first certificate in {files.certificate}") from None
        key_problem = _find_tls_file_problem(files.key, "PRIVATE KEY")
        raise _tls_config_error(key_problem) if key_problem else pem_file_error(files.certificate, "CERTIFICATE", error) from None


def _empty_key_passphrase() -> str:
    """An empty passphrase for an encrypted key. Without it, OpenSSL would ask for one at the terminal."""
    return ""


def pem_file_error(path: str, block: str, error: Exception) -> ConfigurationRefused:
    """Explain what is wrong with the file at `path`, which must contain a PEM `block`. `error` is used if no better reason is
    found.
    """
    return _tls_config_error(_find_tls_file_problem(path, block) or f"{path}: {getattr(error, 'reason', None) or error}")


def _tls_config_error(problem: str) -> ConfigurationRefused:
    return ConfigurationRefused(problem, conditions=[problem])


def _find_tls_file_problem(path: str, block: str) -> str | None:
    try:
        content = Path(path).read_bytes()
    except OSError as error:
        return f"{path}: {error.strerror}"
    if detect_encoding(content[:4])[0] != "utf-8":
        return f"{path} is text in UTF-16, as some editors write it: save it as UTF-8 or ASCII"
    if content.startswith(VAULT_HEADER):
        return f"{path} is encrypted with ansible-vault: decrypt it first"
    if b"-----BEGIN " not in content:
        what = "is DER or PKCS#12, and not PEM" if content.startswith(b"\x30") else "is not PEM"
        return f"{path} {what}: convert it with openssl, so that it has a line -----BEGIN {block}-----"
    if f"{block}-----".encode() not in content:
        return f"{path} has no line -----BEGIN {block}-----"
    return _find_pem_content_problem(path, content, block)


def _find_pem_content_problem(path: str, content: bytes, block: str) -> str | None:
    if b"ENCRYPTED" in content and block == "PRIVATE KEY":
        return f"{path} is protected by a passphrase, which ssod cannot be given: write it without one (openssl pkey)"
    is_indented = _INDENTED_LINE_PATTERN.search(content[content.index(b"-----BEGIN ") :])
    if is_indented:
        return f"{path} has spaces before some of its lines: remove them"
    if len(_PEM_BOUNDARY_PATTERN.findall(content.removeprefix(codecs.BOM_UTF8))) < content.count(b"-----BEGIN ") + content.count(
        b"-----END "
    ):
        return f"{path} has lost line breaks: write every -----BEGIN ...----- and -----END ...----- on a line of its own"
    return None
