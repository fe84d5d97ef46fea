---
security_fixes:
  - >-
    ssod - never switch to a next secret that a removed server may have. After a removal, a rotation generates another secret. If you have
    removed a server while a rotation was unfinished, rotate the master secret again, and prune the old ones.
  - >-
    remove_server.yml - ``sso_rotate=yes`` always ends with a secret that was generated after the removal. It kept the secret if
    ``sso_rotate_max_age`` was set, or if an earlier rotation had values left to re-encrypt.
minor_changes:
  - ssoctl status, status.yml - show an unfinished rotation, and the command that completes it.
  - master_secret_info, ssoctl secret rotation - say whether a removed server may have the newest secret (``predates_removal``).
