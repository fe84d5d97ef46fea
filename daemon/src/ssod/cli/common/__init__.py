"""What all commands use: the connection, output, prompts and errors."""
