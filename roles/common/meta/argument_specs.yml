---
# This role has no entry point for users.
argument_specs: {}
