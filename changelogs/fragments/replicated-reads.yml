---
breaking_changes:
  - >-
    A module that can change data reports ``ok`` only if the database and its synchronous standby have the value. It could report ``ok`` for
    a value that a failover would lose. While the database or that standby is away, such a task fails: repeat it later. Lookups, ``_info``
    modules and check mode are not affected.
