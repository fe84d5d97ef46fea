"""Finds problems, and reports each one once to a webhook or a program."""
