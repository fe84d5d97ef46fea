---
security_fixes:
  - >-
    ssod - after a restore of the database, the value of a removed field no longer returns to a later field with the same name. A user who
    had come after the removal could read the old password.
breaking_changes:
  - >-
    ssod - only ``ssoctl database repair --newer-rows keep`` and ``discard`` make a client go back to an older value. After ``restore``, a
    plain repair or a promotion, a client with a newer value keeps it, and says ``outdated``. Store that value again, or decide.
bugfixes:
  - >-
    ssod - after a repair, ``application rollback`` to an earlier time no longer goes back to the state of the dump. It skips and names an
    entry whose version of that time was lost.
  - ssod - a version that a repair writes back keeps its time and its author. The history calls a version ``lost`` or ``moved``, not ``expired``.
  - ssoctl - ``database repair`` names each mapping that a server knows to be outdated. It enabled a disabled one without a word.
minor_changes:
  - ssoctl - the report of ``database repair`` has three lists - what comes back, what was written since, and what you must repeat by hand.
  - ssoctl - after a restore, the status of every server says ``DATABASE HAS LOST``, and names the same runbook.
