"""Keeps this server's state and keyring in step with the database and the master."""
