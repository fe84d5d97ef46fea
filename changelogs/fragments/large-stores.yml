---
minor_changes:
  - ssoctl - long tables, such as those of ``config list`` and ``expiring``, are printed several times as fast.
