"""Carries out what a person has decided about the changes that the database has lost (docs/internals/adr/0025)."""
