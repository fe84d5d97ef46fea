"""Keeps a copy of signed rows on this server, and serves from it while the SSO database is lost."""
