"""Reads a secret like a program that was written for OpenBao: with hvac, at the local port. Prints its digest, or the refusal."""

import hashlib

import hvac

client = hvac.Client("http://127.0.0.1:8200")
try:
    secret = client.secrets.kv.v2.read_secret_version("files/transfer", mount_point="secret")
    print(hashlib.sha256(secret["data"]["data"]["password"].encode()).hexdigest())
except hvac.exceptions.Forbidden as refusal:
    print(f"Forbidden: {refusal}")
