"""Credential mappings and tickets."""
