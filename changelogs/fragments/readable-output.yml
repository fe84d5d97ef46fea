---
bugfixes:
  - drill.yml - a message of ``ssoctl`` no longer begins with ``ssoctl`` twice.
