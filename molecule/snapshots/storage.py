"""Sets up the host `storage`: SeaweedFS as an S3 server, and OpenSSH as an SFTP server. Writes the rclone.conf that reaches them, and its files."""

from __future__ import annotations

import configparser
import hashlib
import json
import os
import secrets
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from support.environment import Environment
from support.hosts import PROJECT
from support.scenario import Scenario
from support.snapshots import Storage
from support.waiting import wait_for

HOST, PORT, TLS_PORT = "storage", 8333, 8443
# The build of conda-forge for x86_64, and the SHA-256 of its program, so that every machine tests with the same server.
PACKAGE = "seaweedfs=4.18=hfc2019e_0"
SHA256 = "a2493e2560472d9ff5db5b1f46f6ce1ebbd3ac6fd9341a4e541b5da903ca4817"
UNIT = """[Service]
ExecStart=/usr/local/bin/weed server -dir=/var/lib/weed -ip=127.0.0.1 -master.telemetry=false -master.volumeSizeLimitMB=64 -volume.max=32 \\
  -s3 -s3.ip.bind={address} -s3.port={port} -s3.port.iceberg=0 -s3.config=/etc/weed-s3.json \\
  -s3.port.https={tls_port} -s3.cert.file=/etc/weed.pem -s3.key.file=/etc/weed.key
StateDirectory=weed
"""
NO_DELETING = {
    "Version": "2012-10-17",
    "Statement": [{"Effect": "Deny", "Principal": "*", "Action": "s3:DeleteObject", "Resource": "arn:aws:s3:::archive/*"}],
}


def fetch_seaweedfs() -> bytes:
    """The program `weed`. It is installed into the project's cache if it is not there yet."""
    prefix = PROJECT / ".cache" / PACKAGE.replace("=", "-")
    if not (prefix / "bin" / "weed").exists():
        if not shutil.which("micromamba"):
            sys.exit("this scenario gets SeaweedFS from conda-forge: install micromamba (https://mamba.readthedocs.io)")
        subprocess.run(["micromamba", "create", "--yes", "--quiet", "--prefix", prefix, "--override-channels", "-c", "conda-forge", PACKAGE], check=True)
    program = (prefix / "bin" / "weed").read_bytes()
    if hashlib.sha256(program).hexdigest() != SHA256:
        sys.exit(f"{prefix}/bin/weed is not the program of {PACKAGE}: remove {prefix}, and run this again")
    return program


def make_certificate(env: Environment, files: Path) -> None:
    """A private CA signs the certificate of the S3 server."""
    request = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-noenc", "-days", "30"]
    with tempfile.TemporaryDirectory() as directory:
        ca = ["-subj", "/CN=CA of the storage", "-keyout", "ca.key", "-out", files / "ca.pem"]
        server = ["-subj", f"/CN={HOST}", "-keyout", "weed.key", "-out", "weed.pem", "-CA", files / "ca.pem", "-CAkey", "ca.key"]
        server += ["-addext", f"subjectAltName=IP:{env.address(HOST)}", "-addext", "basicConstraints=CA:FALSE"]
        for options in (ca, server):
            subprocess.run([*request, *options], cwd=directory, capture_output=True, check=True)
        for name in ("weed.key", "weed.pem"):
            env.ssh(HOST, f"umask 077 && cat >/etc/{name}", stdin=Path(directory, name).read_bytes())


def start_s3(env: Environment, files: Path) -> dict[str, dict[str, str]]:
    """Returns two remotes. `s3` may do everything in its bucket, and `append` cannot delete in its own. Only `append` uses TLS, because a
    test needs a copy that hangs, and rclone soon gives up on a handshake.
    """
    keys = {user: secrets.token_hex(20) for user in ("admin", "s3", "append")}
    rights = {"admin": ["Admin"]} | {
        user: [f"{right}:{bucket}" for right in ("Read", "Write", "List")] for user, bucket in (("s3", "snapshots"), ("append", "archive"))
    }
    users = [{"name": user, "credentials": [{"accessKey": user, "secretKey": keys[user]}], "actions": rights[user]} for user in keys]
    env.ssh(HOST, "umask 077 && cat >/etc/weed-s3.json", stdin=json.dumps({"identities": users}).encode())
    env.ssh(HOST, "cat >/usr/local/bin/weed && chmod 0755 /usr/local/bin/weed", stdin=fetch_seaweedfs())
    env.ssh(HOST, "cat >/etc/systemd/system/weed.service", stdin=UNIT.format(address=env.address(HOST), port=PORT, tls_port=TLS_PORT).encode())
    make_certificate(env, files)
    # Without this route, the host reaches only the other test hosts.
    env.ssh(HOST, "ip route del default && systemctl start weed")
    endpoint = f"http://{env.address(HOST)}:{PORT}"

    def put(path: str, body: str = "") -> bool:
        curl = ["curl", "--silent", "--fail", "--noproxy", "*", "--config", "-", "--aws-sigv4", "aws:amz:us-east-1:s3", "-X", "PUT", "--data", body]
        curl += ["--header", f"x-amz-content-sha256: {hashlib.sha256(body.encode()).hexdigest()}"]  # older versions of curl do not add it
        return subprocess.run([*curl, f"{endpoint}/{path}"], input=f"user = admin:{keys['admin']}".encode(), check=False).returncode == 0

    wait_for(lambda: put("snapshots"), "the S3 server makes a bucket")
    if not (put("archive") and put("archive?policy=", json.dumps(NO_DELETING))):
        sys.exit("the S3 server refused the bucket `archive` or its policy")
    remote = {"type": "s3", "provider": "SeaweedFS", "no_check_bucket": "true"}
    endpoints = {"s3": endpoint, "append": f"https://{env.address(HOST)}:{TLS_PORT}"}
    return {user: remote | {"endpoint": url, "access_key_id": user, "secret_access_key": keys[user]} for user, url in endpoints.items()}


def start_sftp(env: Environment, files: Path) -> dict[str, dict[str, str]]:
    """Returns the remote of a user who can run no commands."""
    env.ssh(HOST, "useradd --create-home --password '*' keeper && runuser -u keeper -- mkdir /home/keeper/.ssh /home/keeper/snapshots")
    env.ssh(HOST, "ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/keeper")
    env.ssh(HOST, """echo "restrict,command=\\"internal-sftp\\" $(cat /etc/ssh/keeper.pub)" >/home/keeper/.ssh/authorized_keys""")
    (files / "keeper").write_bytes(env.ssh_bytes(HOST, "cat /etc/ssh/keeper"))
    (files / "known_hosts").write_bytes(env.ssh_bytes(HOST, f"sed 's/^/{env.address(HOST)} /' /etc/ssh/ssh_host_*_key.pub"))
    paths = {"key_file": "${RCLONE_CONFIG_DIR}/rclone.d/keeper", "known_hosts_file": "${RCLONE_CONFIG_DIR}/rclone.d/known_hosts"}
    return {"sftp": {"type": "sftp", "host": env.address(HOST), "user": "keeper", "shell_type": "none", **paths}}


def main() -> None:
    scenario = Scenario("snapshots")
    env = Environment(scenario.environment, *scenario.inventories)
    config = configparser.ConfigParser(interpolation=None)
    storage = Storage(env)
    os.umask(0o077)
    storage.files.mkdir(parents=True)
    config.read_dict(start_s3(env, storage.files) | start_sftp(env, storage.files))
    with storage.config.open("w", encoding="utf-8") as file:
        config.write(file)
    shutil.copytree(storage.config.parent, env.state / "control", dirs_exist_ok=True)


if __name__ == "__main__":
    main()
