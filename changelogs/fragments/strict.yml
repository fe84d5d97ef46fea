---
minor_changes:
  - site.yml and status.yml - with ``-e sso_strict=true``, fail whenever something needs attention. Without it, the exit codes stay as they are.
  - server_info - also return ``standbys`` and ``takeovers``.
