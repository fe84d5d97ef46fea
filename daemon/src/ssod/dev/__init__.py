"""`ssod --dev`: a real server for the present user, with files of its own. It takes the usual steps, and skips no check."""
