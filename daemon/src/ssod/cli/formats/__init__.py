"""Reads and writes the files of imports and exports."""
