"""Serves HTTP to clients and to the other servers."""
