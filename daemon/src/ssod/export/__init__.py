"""Exports and imports the whole store."""
