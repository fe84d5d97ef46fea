# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Finds and loads the certificate with which this control node reads values. Its decrypted key is only in memory."""

import contextlib
import os
import ssl
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFileError, ControlNodeFiles


class CertificateFiles(t.NamedTuple):
    certificate: str
    key: str
    ca: str


def find_certificate_files(name: str, key: str | None, ca: str | None, variable: t.Callable[[str], t.Any]) -> CertificateFiles:
    """`name` is that of a program, or the path of its folder or its certificate. `variable` gives a variable, or None."""
    if "/" in name:
        path = os.path.abspath(os.path.expanduser(name))
    else:
        # The defaults of the role pki, which a play with a lookup does not have.
        control_dir = variable("sso_control_dir") or f"~/.config/holdfast/{variable('sso_environment') or 'default'}"
        path = os.path.abspath(os.path.expanduser(f"{variable('sso_program_dir') or f'{control_dir}/programs'}/{name.lower()}"))
    if not os.path.exists(path):
        issue = f"run `ansible-playbook holdfast.sso.issue_certificate -i INVENTORY -e sso_program={name}`, or copy its files there"
        raise SsodError("no-certificate", f"the certificate for lookups is missing: there is no {path}", "correct its path" if "/" in name else issue)
    certificate = os.path.join(path, "client.pem") if os.path.isdir(path) else path
    folder = os.path.dirname(certificate)
    return CertificateFiles(certificate, os.path.expanduser(key or f"{folder}/client.key"), os.path.expanduser(ca or f"{folder}/ca.pem"))


def load_tls_context(paths: CertificateFiles, files: ControlNodeFiles) -> ssl.SSLContext:
    """A context that checks the server's certificate and name. Raises SsodError."""
    try:
        certificate, key, ca = map(files.read, paths)
    except ControlNodeFileError as error:
        raise SsodError("no-certificate", f"the certificate for lookups cannot be loaded: {error}") from None
    return make_tls_context(certificate, key, ca, paths)


def make_tls_context(certificate: bytes, key: bytes, ca: bytes, paths: CertificateFiles) -> ssl.SSLContext:
    """`paths` are only for the messages. Raises SsodError."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN  # ca.pem may have an intermediate CA without its root
    try:
        context.load_verify_locations(cadata=ca.decode("ascii", "ignore"))
    except ssl.SSLError, ValueError:
        raise SsodError("no-certificate", f"{paths.ca} has no certificate in PEM", "copy ca.pem from the program's folder again") from None
    try:
        with _file_in_memory(certificate) as certificate_path, _file_in_memory(key) as key_path:
            context.load_cert_chain(certificate_path, key_path, password=lambda: b"")  # never ask at the terminal
    except OSError:
        raise SsodError(
            "no-certificate",
            f"{paths.certificate} and {paths.key} are not a certificate and its key",
            "give both in PEM. The key must have no passphrase, but ansible-vault may encrypt it",
        ) from None
    return context


@contextlib.contextmanager
def _file_in_memory(content: bytes) -> t.Iterator[str]:
    """Python's ssl reads keys only from a path. A pipe has one on every control node, and memfd_create only on Linux."""
    reader, writer = os.pipe()
    try:
        with open(writer, "wb", buffering=0) as stream:
            os.set_blocking(writer, False)  # a file that is too large for the pipe is no key, and is refused as such
            stream.write(content)
        yield f"/dev/fd/{reader}"
    finally:
        os.close(reader)
