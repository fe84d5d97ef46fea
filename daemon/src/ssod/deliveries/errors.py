"""The errors of a delivery. Their messages never contain a value."""


class DeliveryError(Exception):
    """Why a delivery cannot be made, and what to do. The old file stays."""


class SandboxOutdated(Exception):
    """A directory was created after the service had started. systemd makes it writable only at the next start."""
