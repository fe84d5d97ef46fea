"""Rotates the master secret, and re-encrypts the stored values."""
