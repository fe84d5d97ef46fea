"""Commands for the master secret, its backups and the database."""
