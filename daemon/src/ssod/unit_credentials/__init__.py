"""Gives values to systemd units through `LoadCredential=`."""
