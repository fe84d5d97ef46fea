---
bugfixes:
  - modules - the examples work as they are written, and fit each other. They named a user, fields, servers and an epoch that did not exist,
    lacked ``become``, and rotated the master secret without a backup.
