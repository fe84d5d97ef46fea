"""The errors of a delivery. Their messages never contain a value."""


class DeliveryError(Exception):
    """Why a delivery cannot be made, and what to do. The old file stays."""


class SandboxOutdated(Exception):
    """A directory was created, or became writable, after the service had started. Only the next start can write to it."""


class DiskFull(DeliveryError):
    """The disk of a `dest` has no room for another file."""
