---
bugfixes:
  - >-
    SECURITY.md - say that the administrator of a ``group`` or ``host_group`` application can join its users and read credentials without a
    ticket, that an SSO administrator can read everything, and that a stolen disk has a TLS key which gets the keyring.
