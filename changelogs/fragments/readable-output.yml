---
bugfixes:
  - drill.yml - a message of ``ssoctl`` no longer begins with ``ssoctl`` twice.
  - status page - the table of the audit log no longer breaks words in the middle.
