---
bugfixes:
  - >-
    An event is sent until each receiver has it, even if the server that sends it dies. ``ssod_events_failed_total`` now counts failed attempts.
  - >-
    The standbys send ``SsoDatabaseUnreachable`` too, so you are notified if the master and the database die together.
