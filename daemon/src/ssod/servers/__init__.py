"""The enrolled servers: their states, their removal, and the revocation of certificates."""
