"""Replaces the paths of one host in an ssod.toml by names, so that the file can be stored and used on another host."""

from __future__ import annotations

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
