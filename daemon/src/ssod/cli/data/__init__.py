"""Commands for applications and their values."""
