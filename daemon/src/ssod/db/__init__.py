"""Reads and writes the SSO database, which is PostgreSQL or SQLite."""
