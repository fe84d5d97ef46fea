"""Changes the master, on request or by an automatic takeover, and repairs the database after a rollback."""
