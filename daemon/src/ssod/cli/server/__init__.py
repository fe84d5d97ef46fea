"""Commands for servers and their administration."""
