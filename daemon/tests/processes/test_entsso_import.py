"""Data from Enterprise Single Sign-On is imported into a real server. A second import changes nothing."""

from __future__ import annotations

import base64
import hashlib
import json
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import forked
from Crypto.Cipher import DES3
from Crypto.Util.Padding import pad
from servers import Fleet, Server

FILE = """<SSO>
<application name="Quay"><appUserAccount>D\\Crew</appUserAccount><flags configStoreApp="yes" enableApp="yes"/>
<field ordinal="0" label="Host" masked="no">h1</field><field ordinal="1" label="Pin">{pin}</field></application>
<application name="Pier"><appUserAccount>D\\Crew</appUserAccount><flags enableApp="yes"/>
<field ordinal="1" label="Pin"/></application>
<mapping><windowsDomain>D</windowsDomain><windowsUserId>Eve</windowsUserId>
<externalApplication>PIER</externalApplication><externalUserId>0815</externalUserId></mapping>
</SSO>"""


def ssoctl(server: Server, *arguments: str | Path) -> str:
    command = [sys.executable, "-m", "ssod.cli", "--socket", server.socket, *map(str, arguments)]
    done = forked.run(command)
    assert done.returncode == 0, done.stderr
    return done.stdout


def refusal(server: Server, *arguments: str | Path) -> str:
    done = forked.run([sys.executable, "-m", "ssod.cli", "--socket", server.socket, *map(str, arguments)])
    assert done.returncode == 2, done.stderr
    return done.stderr


def test_encrypted_export_can_be_corrected_as_advised(fleet: Callable[..., Fleet], tmp_path: Path) -> None:
    """The export has a value that is unclear, and a placeholder."""
    server = fleet("m1")["m1"]
    text = (
        '<SSOApplicationExport><applicationData><add key="Rule" value="a" or="b" /><add key="Pin" value="$(Pin)" />'
        "</applicationData></SSOApplicationExport>"
    )
    export, copy, password = tmp_path / "Pier.sso", tmp_path / "Pier.txt", tmp_path / "password"
    cipher = DES3.new(hashlib.md5(b"open", usedforsecurity=False).digest(), DES3.MODE_ECB)
    export.write_bytes(base64.b64encode(cipher.encrypt(pad(text.encode(), 8))))
    password.write_text("wrong\n")
    assert "decrypt" not in refusal(server, "original", "import", export, "--passphrase-file", password).partition("next:")[2]
    password.write_text("open\n")
    advice = f"ssoctl original decrypt {export} --output Pier.txt"
    assert advice in refusal(server, "original", "import", export, "--passphrase-file", password)
    decrypt = ("original", "decrypt", export, "--output", copy, "--passphrase-file", password)
    ssoctl(server, *decrypt)
    assert (copy.read_text(), copy.stat().st_mode & 0o777) == (text, 0o600)
    copy.write_text(text.replace('a" or="b', "a&quot; or=&quot;b"))
    assert "exists" in refusal(server, *decrypt)
    assert "Pier: Pin has the placeholder $(Pin)" in refusal(server, "original", "import", copy)
    assert server.call("GET", "/v1/applications/Pier")[0] == 404
    ssoctl(server, "original", "import", copy, "--accept-placeholders")
    ssoctl(server, "application", "users", "Pier", "--add", "group:root")
    ssoctl(server, "application", "enable", "Pier")
    stored = server.ok("GET", "/v1/applications/Pier/config/ConfigProperties?reveal=true")["properties"]
    assert stored == {"Rule": 'a" or="b', "Pin": "$(Pin)"}


def test_repeated_import_changes_nothing(fleet: Callable[..., Fleet], tmp_path: Path) -> None:
    """Different values are replaced only on request. The credentials are entered in the table, which then enables the mapping."""
    server = fleet("m1")["m1"]
    file, accounts = tmp_path / "store.xml", tmp_path / "accounts.yml"
    accounts.write_text("'D\\Crew': group:root\n'D\\Eve': user:root\n")

    def take(pin: str, *options: str) -> Any:
        file.write_text(FILE.format(pin=pin))
        return json.loads(ssoctl(server, "original", "import", file, "--accounts", accounts, "--json", *options))

    def pin() -> str:
        return str(server.ok("GET", "/v1/applications/Quay/config/ConfigProperties?reveal=true")["properties"]["Pin"])

    assert take("0042", "--dry-run")["changes"] == take("0042")["changes"] == 4
    assert (take("0042")["changes"], pin()) == (0, "0042")
    assert (take("0043")["changes"], pin()) == (0, "0042")
    assert (take("0043", "--replace")["changes"], pin()) == (1, "0043")
    # The users can enter their own credentials.
    assert server.ok("GET", "/v1/applications/Pier/mappings/user:root")["disabled_by_administrator"] is False
    table = tmp_path / "mappings" / "Pier.csv"
    table.write_text(table.read_text("utf-8-sig").replace("0815,0,", "0815,0,secret"))
    ssoctl(server, "mapping", "load", "Pier", table)
    (mapping,) = server.ok("GET", "/v1/applications/Pier/mappings")["mappings"]
    assert (mapping["principal"], mapping["external_id"], mapping["enabled"]) == ("user:root", "0815", True)
    assert take("0043")["changes"] == 0
