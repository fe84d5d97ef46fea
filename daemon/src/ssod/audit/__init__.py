"""Writes and reads the audit log."""
