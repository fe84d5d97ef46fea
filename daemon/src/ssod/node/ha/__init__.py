"""Keeps this server in step with the database, the master and the other servers."""
