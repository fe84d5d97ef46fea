"""Keeps the earlier versions of applications, configurations and mappings, and brings them back."""
