"""Runs the process of ssod: connects all parts, repeats the regular checks, and handles signals and systemd."""
