"""Runs an environment of a release, uses it, and keeps its files. `make.py` runs this with the release's own code.

The passwords, keys and passphrases are test data and protect nothing.
"""

from __future__ import annotations

import base64
import gzip
import json
import re
import shutil
import signal
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

import pyrage
from host_paths import to_placeholders
from metric_labels import labels
from pki import Authority
from postgres import Postgres, running_postgres
from record_client import record_client
from servers import Server, make_ready
from waiting import wait_for

from ssod.db.migrations import migrate

PASSPHRASE = "test data: correct horse battery staple"
PASSWORD = {"name": "password", "masked": True, "label": "Password"}
APPLICATIONS: dict[str, Any] = {
    "billing": {
        "enabled": True,
        "description": "Ports of the billing system",
        "contact": "billing@example.com",
        "administrators": ["group:billing-admins"],
        "users": ["certificate:billing"],
        "fields": [{"name": "host"}, {"name": "port", "label": "Port"}, PASSWORD],
    },
    "erp": {
        "type": "individual",
        "enabled": True,
        "users": ["certificate:alice", "certificate:bob", "certificate:dave"],
        "flags": {"tickets_allowed": True, "tickets_validated": False, "tickets_single_use": True, "ticket_timeout": 60},
        "fields": [{"name": "language"}, PASSWORD],
    },
    "gateway": {
        "type": "group",
        "enabled": True,
        "users": ["certificate:alice"],
        "fields": [PASSWORD],
        "flags": {"credential_cache": False},
    },
    "hosts": {"type": "host_group", "enabled": True, "users": ["certificate:h1"], "fields": [PASSWORD]},
    "later": {"description": "Disabled and empty"},
}
CONFIGS: dict[str, Any] = {
    "billing/prod": {"host": "db1.example.com", "port": "5432", "password": "Grüße, \"quoted\" \\ 'and' $HOME\n\tsecond line 🔑 "},
    "billing/test": {"host": "db2.example.com", "password": "x" * 5000},
    "billing/empty": {},
}
MAPPINGS: dict[str, Any] = {
    "erp/certificate:alice": {"external_id": "A4711", "credentials": {"language": "DE", "password": "Ärger mit Öl"}},
    "erp/certificate:bob": {
        "external_id": "B 0815/ü",
        "position": 7,
        "credentials": {"password": " begins and ends with a blank "},
    },
    "erp/user:carol": {"external_id": "C1"},
    "gateway/certificate:alice": {"external_id": "shared", "position": 2, "credentials": {"password": "of a group"}},
    "hosts/certificate:h1": {"external_id": "h1$", "credentials": {"password": "of a host"}},
}
# The first version of billing/test.
REPLACED = {"host": "db0.example.com", "password": "replaced"}
# Written after the dump to which the database goes back.
NEWER = {"billing/prod": {"host": "db3.example.com", "password": "neuer als die Datenbank"}, "billing/new": {"password": "later"}}
REVOKED = "5e" * 32
AUTOMATIC = 'promotion = "automatic"\ntakeover_after = 6.0\ntakeover_rank = {rank}'


def put(server: Server, kind: str, values: dict[str, Any]) -> None:
    for name, value in values.items():
        application, _, own = name.partition("/")
        server.ok("PUT", f"/v1/applications/{application}/{kind}/{own}", value)


def fill(server: Server) -> None:
    for name, application in APPLICATIONS.items():
        server.ok("PUT", f"/v1/applications/{name}", application)
    put(server, "config", {"billing/test": {"properties": REPLACED}})
    put(server, "config", {name: {"properties": properties} for name, properties in CONFIGS.items()})
    put(server, "mappings", MAPPINGS)
    put(server, "mappings", {"erp/certificate:dave": {"external_id": "D1", "credentials": {"password": "of dave"}}})
    disabled = server.call(
        "PUT", "/v1/applications/erp/mapping", {"enabled": False}, files=server.authority.issue(server.root, "dave")
    )
    assert disabled[0] == 200, disabled
    server.ok("PUT", "/v1/applications/billing/unit-credentials/billing%40.service/db", {"config": "prod", "field": "password"})
    server.ok("PUT", "/v1/roles/sso_auditor", {"members": ["group:auditors", "certificate:siem"]})
    server.ok("PUT", f"/v1/revocations/{REVOKED}", {"name": "s9", "serial": "1f", "expires_at": "2999-01-01T00:00:00Z"})


def encrypt_sample(server: Server, value: bytes) -> dict[str, str]:
    """A value that a program stores itself, with everything that is needed to decrypt it."""
    body = {"application": "billing", "context": "row 17", "plaintext": base64.b64encode(value).decode()}
    status, answer = server.call("POST", "/v1/encrypt", body, files=server.authority.issue(server.root, "billing"))
    assert status == 200, answer
    return body | {"ciphertext": answer["ciphertext"]}


def back_up(server: Server, kept: Path, name: str, protection: dict[str, Any], opened_by: dict[str, Any]) -> None:
    backup = server.ok("POST", "/v1/secret/backup", protection)["backup"]
    server.ok("POST", "/v1/secret/backup/verify", {"backup": backup, "place": f"m1:/{name}", **opened_by})
    (kept / name).write_bytes(base64.b64decode(backup))


def rotate_log(server: Server, date: str) -> Path:
    """Rotate the log in the same way as logrotate."""
    old = server.audit.rename(server.audit.with_name(f"audit.log-{date}"))
    server.send(signal.SIGHUP)
    wait_for(server.audit.exists, "the new log")
    return old


def ssoctl(server: Server, *words: str | Path) -> None:
    subprocess.run([sys.executable, "-m", "ssod.cli", "--socket", server.socket, *words], check=True)


def join(server: Server, master: Server) -> None:
    server.start()
    server.enrol(through=master)
    wait_for(lambda: server.status()["can_encrypt"], f"{server.name} can encrypt")


def take_over(server: Server, database: str) -> dict[str, Any]:
    """Let `server` take over from a killed master, and then pause takeovers. Returns what its status says about them."""
    lost = Server(server.root.parent, server.authority, "m2", database)
    lost.configure("master", AUTOMATIC.format(rank=2))
    try:
        join(lost, server)
        wait_for(lambda: server.ok("GET", "/v1/master/candidates")["candidates"][0]["after"], "m2 has reported as a standby")
        lost.ok("POST", "/v1/master/activate", {})
        wait_for(lambda: server.status()["master"] == "m2" and server.status()["can_encrypt"], "m1 follows m2")
    finally:
        lost.stop(signal.SIGKILL)
    wait_for(lambda: (takeovers(server)["last"] or {}).get("acted_at"), "m1 has taken over", 60)
    server.ok("POST", "/v1/master/pause", {"reason": "Umzug ins Süd-Rechenzentrum"})
    server.ok("POST", "/v1/master/pause", {"reason": "for a minute", "seconds": 60})
    wait_for(lambda: len(takeovers(server)["pauses"]) == 2, "the status shows both pauses")
    wait_for(lambda: re.search(rb"^ssod_events_told_total [1-9]", server.call("GET", "/metrics")[1], re.M), "an event is sent", 60)
    return takeovers(server)


def takeovers(server: Server) -> Any:
    return server.ok("GET", "/v1/status")["takeovers"]


def run_copy(server: Server, database: str) -> None:
    """Run a second ssod with the master's name, until it has recorded itself in the database."""
    root = server.root.parent / "copy"
    root.mkdir()
    copy = Server(root, server.authority, server.name, database)
    before = server.log.stat().st_size
    try:
        copy.start()
        wait_for(lambda: b"another running ssod" in server.log.read_bytes()[before:], "the master warns about its copy", 60)
    finally:
        copy.stop()


def keep_sealed_cache(server: Server, database: str, kept: Path) -> dict[str, Any]:
    """Keep the sealed cache of a server that cannot become the master. Returns what its status says about the cache."""
    plain = Server(server.root.parent, server.authority, "s1", database, may_become_master=False)
    plain.configure("sealing", 'provider = "file"\ncache_max_age = 86400.0')
    try:
        join(plain, server)
        wait_for(lambda: plain.status()["sealing"]["cache"]["vouched_at"], "s1 has written its cache")
        cache: dict[str, Any] = plain.status()["sealing"]["cache"]
    finally:
        plain.stop()
    (kept / "cache").mkdir()
    for name in ("keyring.sealed", "sealing.key"):
        shutil.copy(plain.root / name, kept / "cache")
    return cache


def run(server: Server, database: str, kept: Path) -> dict[str, Any]:
    """Use the environment. Returns the plain text of everything that was stored."""
    identity = pyrage.x25519.Identity.generate()
    (kept / "identity").write_text(f"# test data\n{identity}\n")
    (kept / "passphrase").write_text(f"{PASSPHRASE}\n")
    for_identity = {"recipients": [str(identity.to_public())]}, {"identity": str(identity)}
    key_file = server.root / "snapshot-key.json"
    key_file.write_text(json.dumps({"format": "holdfast snapshot key 1", **for_identity[0]}))
    key_file.chmod(0o600)
    with server.config.open("a") as configuration:
        configuration.write(f'[snapshots]\nenvironment = "harbour"\nkey_file = "{key_file}"\n')

    server.start()
    server.enrol()
    server.ok("POST", "/v1/master/activate", {})
    server.ok("POST", "/v1/secret/generate", {})
    back_up(server, kept, "recipients.age", *for_identity)
    fill(server)
    programs = [encrypt_sample(server, b"under the retired key \x00\xff")]
    with rotate_log(server, "20260101").open("rb+") as log:
        (server.root / "audit.log-20260101.gz").write_bytes(gzip.compress(log.read(), mtime=0))
    (server.root / "audit.log-20260101").unlink()

    # Some values are encrypted with the new secret, and others stay encrypted with the retired one.
    server.ok("POST", "/v1/secret/rotation/prepare", {})
    back_up(server, kept, "recipients.age", *for_identity)
    server.ok("POST", "/v1/secret/rotation/switch", {})
    server.ok("POST", "/v1/secret/rotation/renew", {"limit": 3})
    programs.append(encrypt_sample(server, b"under the current key"))
    rotate_log(server, "20260102")

    back_up(server, kept, "passphrase.age", {"passphrase": PASSPHRASE, "reminder": "the horse"}, {"passphrase": PASSPHRASE})
    holders = {name: pyrage.x25519.Identity.generate() for name in ("alice", "bob", "carol")}
    options = [word for name, holder in holders.items() for word in ("--holder", f"{name}={holder.to_public()}")]
    ssoctl(server, "backup", "shares", "--threshold", "2", *options, "--output", server.root / "shares")
    for name in ("alice", "carol"):
        (kept / f"{name}.share").write_bytes(pyrage.decrypt((server.root / "shares" / f"{name}.age").read_bytes(), [holders[name]]))
    escrow = json.loads((server.root / "shares/escrow.json").read_text())
    shares = [(kept / f"{name}.share").read_text() for name in ("alice", "carol")]
    back_up(server, kept, "shares.age", {"recipients": [escrow["recipient"]]}, {"shares": shares})

    taken_over = take_over(server, database)
    run_copy(server, database)
    cache = keep_sealed_cache(server, database, kept)
    record_client(server, kept / "client")

    ssoctl(server, "export", "--output", kept / "store")
    shutil.copy(server.root / "snapshots" / server.ok("POST", "/v1/snapshots", {})["snapshot"], kept / "snapshot")
    alice = server.authority.issue(server.root, "alice")
    status, ticket = server.call("POST", "/v1/applications/erp/tickets", {}, files=alice)
    assert status == 200, ticket
    used = server.call("POST", "/v1/applications/erp/tickets", {}, files=alice)[1]
    server.ok("POST", "/v1/applications/erp/tickets/redeem", {"ticket": used["ticket"]})
    server.refused("GET", "/v1/applications/unknown")  # the metric of refusals has a label only after the first refusal
    metrics = server.call("GET", "/metrics")[1].decode()
    return {
        "configs": CONFIGS,
        "mappings": MAPPINGS,
        "replaced": REPLACED,
        "programs": programs,
        "ticket": ticket["ticket"],
        "revoked": REVOKED,
        "key_ids": server.status()["held_key_ids"],
        "epoch": server.status()["epoch"],
        "takeovers": taken_over,
        "cache": cache,
        "metrics": sorted(re.findall(r"^# TYPE (ssod_.*)$", metrics, re.MULTILINE)),
        "labels": labels(metrics),
    }


def keep_server(server: Server, database: str, contents: dict[str, Any], kept: Path) -> None:
    (kept / "contents.json").write_text(json.dumps(contents, indent=1, ensure_ascii=False) + "\n")
    (kept / "ssod.toml").write_text(to_placeholders(server.config.read_text(), server, database))
    state = kept / "state"
    state.mkdir()
    for pattern in (
        "audit.anchor",
        "audit.log*",
        "clock.json",
        "instance",
        "keyring.sealed",
        "ledger.json",
        "sealing.key",
        "snapshot-key.json",
    ):
        for file in server.root.glob(pattern):
            if file.suffix != ".reserve":  # 16 MB of zeros, reserved for a full disk
                shutil.copy(file, state)
    for file in server.root.glob("local-copy-*"):
        (state / f"{file.name}.gz").write_bytes(gzip.compress(file.read_bytes(), mtime=0))


def record_environment(kept: Path, postgres: Postgres | None) -> None:
    kept.mkdir()
    with tempfile.TemporaryDirectory(prefix="hf-leave-") as directory:
        root = Path(directory)
        database = f"sqlite:///{root}/sso.db" if postgres is None else postgres.url()
        migrate(database)
        server = Server(root, Authority(), "m1", database)
        server.configure("master", AUTOMATIC.format(rank=1))
        server.environment["SSOD_BOOT_ID"] = "test data"
        with server.config.open("a") as configuration:
            configuration.write(
                '[events]\nenvironment = "harbour"\nmaster_lost_after = 20.0\ncertificate_days = 30\nsecret_days = 300\n'
                'program = "/bin/true"\n'  # the database records which events were sent
            )
        if postgres is not None:
            # A sealed copy has two formats. The run with SQLite covers the default one. Here, the key comes from systemd.
            (kept / "credentials").mkdir()
            (kept / "credentials/sealing-key-tpm2").write_bytes(b"test data, 32 bytes of a key....")
            server.configure("sealing", 'provider = "systemd-creds"\ncredential = "sealing-key-tpm2"')
            server.environment["CREDENTIALS_DIRECTORY"] = str(kept / "credentials")
        try:
            contents = run(server, database, kept)
        finally:
            server.stop()
        keep_server(server, database, contents, kept)
        if postgres is None:
            (kept / "sso.db.gz").write_bytes(gzip.compress((root / "sso.db").read_bytes(), mtime=0))
        else:
            postgres.dump(database.partition("@/")[2].partition("?")[0], kept / "sso.dump")


def record_newer_rows(kept: Path, postgres: Postgres) -> None:
    """Keep a server whose local copy has rows that the database has lost in a restore."""
    kept.mkdir()
    with tempfile.TemporaryDirectory(prefix="hf-leave-") as directory:
        database = postgres.url()
        name, dump = database.partition("@/")[2].partition("?")[0], kept / "sso.dump"
        migrate(database)
        server = Server(Path(directory), Authority(), "m1", database)
        server.environment["SSOD_BOOT_ID"] = "test data"
        with server.config.open("a") as configuration:
            configuration.write(f"[offline]\nmax_age = {3650 * 86400}\n")  # the longest that ssod accepts

        def copy() -> Any:
            return server.ok("GET", "/v1/status")["local_copy"]

        try:
            make_ready(server.start())
            fill(server)
            postgres.dump(name, dump)
            put(server, "config", {config: {"properties": properties} for config, properties in NEWER.items()})
            wait_for(lambda: copy()["works"] and copy()["configurations"] == len(CONFIGS | NEWER), "the copy is current")
            server.stop()
            postgres.put_back(name, dump)
            server.start()
            wait_for(lambda: copy()["newer_rows"] == len(NEWER), "the server has noticed the loss")
        finally:
            server.stop()
        keep_server(server, database, {"configs": CONFIGS, "newer": NEWER}, kept)
        postgres.dump(name, dump)


if __name__ == "__main__":
    release = Path(sys.argv[1])
    record_environment(release / "sqlite", None)
    with running_postgres() as running:
        record_environment(release / "postgresql", running)
        record_newer_rows(release / "newer_rows", running)
