"""Talks to the operating system: logs, clock, DNS, users, TLS and threads."""
