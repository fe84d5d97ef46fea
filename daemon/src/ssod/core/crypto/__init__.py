"""Encryption, the keyring, secret sharing and certificates."""
