"""Creates an external CA with an intermediate CA. `authority.py DIRECTORY NAME=ADDRESS...` writes
DIRECTORY/NAME/{host.pem,host.key,ca.pem} for each host, and for the program of each person in support/people.py.
"""

from __future__ import annotations

import datetime
import ipaddress
import sys
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID
from support.people import EVERYBODY


class Authority:
    """A CA, signed by another one or by itself."""

    def __init__(self, name: str, signer: Authority | None = None) -> None:
        self.name = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, name)])
        self.key = ec.generate_private_key(ec.SECP256R1())
        self.certificate = _sign(self.name, self.key, signer or self, [(x509.BasicConstraints(ca=True, path_length=None), True)])


def _sign(name: x509.Name, key: ec.EllipticCurvePrivateKey, signer: Authority, extensions: list[tuple[x509.ExtensionType, bool]]) -> x509.Certificate:
    now = datetime.datetime.now(datetime.UTC)
    builder = (
        x509.CertificateBuilder()
        .subject_name(name)
        .issuer_name(signer.name)
        .public_key(key.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(now - datetime.timedelta(hours=1))
        .not_valid_after(now + datetime.timedelta(days=90))
        .add_extension(x509.SubjectKeyIdentifier.from_public_key(key.public_key()), critical=False)
        .add_extension(x509.AuthorityKeyIdentifier.from_issuer_public_key(signer.key.public_key()), critical=False)
    )
    for extension, critical in extensions:
        builder = builder.add_extension(extension, critical)
    return builder.sign(signer.key, hashes.SHA256())


def _host(name: str, address: str, signer: Authority) -> tuple[ec.EllipticCurvePrivateKey, x509.Certificate]:
    key = ec.generate_private_key(ec.SECP256R1())
    names = x509.SubjectAlternativeName([x509.DNSName(name), x509.IPAddress(ipaddress.ip_address(address))])
    usages = x509.ExtendedKeyUsage([ExtendedKeyUsageOID.SERVER_AUTH, ExtendedKeyUsageOID.CLIENT_AUTH])
    return key, _sign(x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, name)]), key, signer, [(names, False), (usages, False)])


def _program(name: str, signer: Authority) -> tuple[ec.EllipticCurvePrivateKey, x509.Certificate]:
    key = ec.generate_private_key(ec.SECP256R1())
    extensions = [x509.SubjectAlternativeName([x509.DNSName(name)]), x509.ExtendedKeyUsage([ExtendedKeyUsageOID.CLIENT_AUTH])]
    return key, _sign(x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, name)]), key, signer, [(each, False) for each in extensions])


def _pem(*certificates: x509.Certificate) -> bytes:
    return b"".join(certificate.public_bytes(serialization.Encoding.PEM) for certificate in certificates)


def _write(at: Path, key: ec.EllipticCurvePrivateKey, shown: list[x509.Certificate], trusted: list[x509.Certificate]) -> None:
    at.mkdir(parents=True, mode=0o700)
    (at / "host.pem").write_bytes(_pem(*shown))
    (at / "ca.pem").write_bytes(_pem(*trusted))
    (at / "host.key").touch(mode=0o600)
    (at / "host.key").write_bytes(key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()))


def main(directory: Path, hosts: dict[str, str]) -> None:
    """Write all files. The intermediate CA is in host.pem for the first host, in ca.pem for the second, and so on in turn, because users
    have files of both kinds.
    """
    root = Authority("Example Root CA")
    issuing = Authority("Example Issuing CA", root)
    for number, (name, address) in enumerate(hosts.items()):
        key, certificate = _host(name, address, issuing)
        if number % 2 == 0:
            _write(directory / name, key, [certificate, issuing.certificate], [root.certificate])
        else:
            _write(directory / name, key, [certificate], [root.certificate, issuing.certificate])
    for name in EVERYBODY:
        key, certificate = _program(name, issuing)
        _write(directory / name, key, [certificate, issuing.certificate], [root.certificate])


if __name__ == "__main__":
    main(Path(sys.argv[1]), dict(argument.split("=", 1) for argument in sys.argv[2:]))
