---
bugfixes:
  - exposure - does not hang if ssh still has a connection to a dead server.
