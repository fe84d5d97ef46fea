"""Decides which conditions raise an alert, and defines its message."""
