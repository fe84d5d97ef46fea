---
bugfixes:
  - ssod - work with SQLite 3.34, which EL 9 has. Setting a role, destroying a version, deleting an application and removing a server failed there.
  - ssod - report a statement that the database cannot run as an internal error (500), and not as a lost database (503).
  - ssod - PostgreSQL's ``transaction_timeout`` no longer ends a long snapshot or migration.
