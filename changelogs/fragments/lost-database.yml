---
major_changes:
  - >-
    restore_database.yml - restores a lost database from the newest snapshot, or from a dump. It installs the database if needed, gives every
    server its address, removes a dead server that has left the inventory, and ends with a master.
minor_changes:
  - ssoctl database restore - fill the database of an existing server from a dump. ``database dump --database`` converts PostgreSQL to SQLite.
  - ssod - while the database is unreachable, the status names the runbook and the newest snapshot.
  - ssod - start on a database that has lost its tables, and report that in the status.
bugfixes:
  - >-
    ssod, site.yml - never begin a new environment on servers that have one. Both refuse an empty database and that of another environment.
    To begin again, remove the environment first (``docs/operations/removal.md``).
  - site.yml - warn if all hosts are new, but the control node has backups of this environment.
  - ssoctl database repair - no longer claim that the database has lost nothing. The servers cannot know of lost values.
