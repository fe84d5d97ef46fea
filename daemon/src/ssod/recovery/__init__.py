"""Checks a dump together with a backup, and prepares it for new servers."""
