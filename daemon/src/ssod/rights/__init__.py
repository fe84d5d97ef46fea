"""Finds and reports rows that no server has signed, and lets an administrator adopt them."""
