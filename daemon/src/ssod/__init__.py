"""ssod runs on every SSO server. On one of them, the master, it generates the master secret, and distributes it to the others."""

# roles/server/files/wheelhouse appends the id of the build, as in 1.2.3+0123456789ab.
__version__ = "0.6.0"
