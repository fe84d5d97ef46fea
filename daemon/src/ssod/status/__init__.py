"""Status, health checks, metrics and the status page."""
