"""Generates, backs up and restores the master secret."""
