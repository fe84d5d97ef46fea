---
minor_changes:
  - The collection no longer needs ``community.crypto``.
  - pki - the role works with ``strategy=free``, and runs no module on a host whose certificate needs no change.
breaking_changes:
  - >-
    pki - a new certificate names ``ansible_host`` only if the other hosts reach the host there. So administrators with different ssh aliases no
    longer replace each other's certificates. Existing certificates stay. If a program or ``sso_lookup_servers`` reaches a server at an
    address that is not its ``sso_address``, add that address to ``sso_certificate_names``.
bugfixes:
  - pki - keep a refused private key, and fail, if the control node could not certify a new one.
  - site.yml - the refusal of a cloned server says that it is a copy. That of servers from two inventories names both, and advises no restore.
