"""Replaces the paths of one host in its files by names, so that they can be stored and used on another host."""

from __future__ import annotations

import os
from pathlib import Path

from servers import OWN_GROUP, Server


def _placeholders(server: Server, database: str) -> dict[str, str]:
    return {
        "<database>": database,
        "<directory>": str(server.root),
        "<address>": server.address,
        "<credentials socket>": server.credentials_socket,
        "<socket>": server.socket,
        "<operators>": OWN_GROUP,
    }


def to_placeholders(text: str, server: Server, database: str) -> str:
    for name, place in _placeholders(server, database).items():
        text = text.replace(place, name)
    return text


def from_placeholders(text: str, server: Server, database: str) -> str:
    for name, place in _placeholders(server, database).items():
        text = text.replace(name, place)
    return text


def set_up_client(kept: Path, root: Path, server: Server) -> dict[str, str]:
    """Make `root` the directory of the client `billing`, with the files of `kept`. Returns the variables for its ssoctl."""
    root.mkdir()
    for file in kept.iterdir():
        text = file.read_text().replace("<directory>", str(root)).replace("<address>", server.address)
        (root / file.name).write_text(text.replace("<owner>", str(os.getuid())))
    certificate, key = server.authority.issue(root, "billing", ssod=False)
    certificate.rename(root / "server.pem")
    key.rename(root / "server.key")
    server.authority.write(root / "ca.pem")
    # With this PATH, it finds no systemctl, and leaves the units of this machine alone.
    return {"SSOD_CLIENT_CONFIG": str(root / "client.toml"), "PATH": str(root)}
