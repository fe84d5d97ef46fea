"""Applications and their configurations, and the encryption of single values."""
