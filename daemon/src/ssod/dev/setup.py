"""Gives a running development server a master secret with a verified backup, through its API, and says how to use the server."""

import base64
import json
import shlex
from pathlib import Path
from typing import Any

import httpcore
import pyrage

from ssod.config import Config
from ssod.errors import ConfigurationRefused
from ssod.system.disk import write_atomically

BACKUP_FILE = "master-secret.age"
IDENTITY_FILE = "backup-identity"
VARIABLES_FILE = "env"


async def set_up(config: Config) -> None:
    """Make the server the master, give it a master secret with a backup, and print the variables that lead to the server.

    It also completes what an earlier start has left undone. Raises ConfigurationRefused, OSError.
    """
    server, directory = config.server, Path(config.server.state_directory)
    await _request(config, "PUT", f"servers/{server.name}", {"address": server.address, "may_become_master": True})
    await _request(config, "POST", "master/activate", {})
    if (await _request(config, "GET", "secret"))["current_key_id"] is None:
        await _request(config, "POST", "secret/generate", {})
    if (await _request(config, "GET", "secret"))["backup"] is None:
        await _back_up(config, directory)
    await _request(config, "POST", "selftest", {})
    variables = _describe_variables(config)
    write_atomically(directory / VARIABLES_FILE, variables.encode())
    source = shlex.quote(str(directory / VARIABLES_FILE))
    print(f"{variables}# Ready. This server is for development, and not for real secrets. Ctrl-C stops it.", flush=True)
    print(f"# In another shell, set these variables with: . {source}", flush=True)


async def _back_up(config: Config, directory: Path) -> None:
    """Back up the master secret into the directory, and verify the file.

    It uses an age identity, because a passphrase takes seconds.
    """
    identity, path = pyrage.x25519.Identity.generate(), directory / BACKUP_FILE
    made = await _request(config, "POST", "secret/backup", {"recipients": [str(identity.to_public())]})
    write_atomically(directory / IDENTITY_FILE, f"{identity}\n".encode())
    write_atomically(path, base64.b64decode(made["backup"]))
    stored = {"backup": base64.b64encode(path.read_bytes()).decode(), "identity": (directory / IDENTITY_FILE).read_text().strip()}
    await _request(config, "POST", "secret/backup/verify", stored | {"place": f"{BACKUP_FILE} in the directory of ssod --dev"})


def _describe_variables(config: Config) -> str:
    address = f"http://{config.local_api.listen}"
    return (
        f"export SSOD_SOCKET={shlex.quote(config.server.socket)}\n"
        f"export BAO_ADDR={address} BAO_TOKEN=none\n"
        f"export VAULT_ADDR={address} VAULT_TOKEN=none\n"
    )


async def _request(config: Config, method: str, path: str, body: object = None) -> Any:
    content = None if body is None else json.dumps(body).encode()
    try:
        async with httpcore.AsyncConnectionPool(uds=config.server.socket) as pool:
            url, headers = f"http://localhost/v1/{path}", {"Content-Type": "application/json"}
            response = await pool.request(method, url, headers=list(headers.items()), content=content)
    except (httpcore.NetworkError, httpcore.ProtocolError) as error:
        raise OSError(f"the development server does not answer: {error}") from None
    document = json.loads(response.content)
    if response.status != 200:
        raise ConfigurationRefused(
            f"the development server cannot be set up: {document['detail']}",
            conditions=document.get("conditions") or (),
            next_step="name an empty directory, or none",
        )
    return document
