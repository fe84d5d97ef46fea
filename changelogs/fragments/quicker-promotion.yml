---
breaking_changes:
  - >-
    client role - a client gets only the packages that ``ssoctl`` needs there. ``ssod`` and the commands that open a database or a snapshot
    no longer run on it. If it becomes a server, it gets the rest.
  - >-
    ssoctl config edit - refuses a new value such as ``"CORP\tom"``, in which YAML would read the backslash and the letter as another
    character. Write ``'CORP\tom'``. For several lines, write ``|`` after the colon.
minor_changes:
  - >-
    promote_master.yml - takes half the time, prints half the lines, and waits only once for a lost master. So does ``status.yml``.
  - >-
    promote_master.yml, rotate_secret.yml - the table of steps has no column of seconds any more. A promotion still reports its whole duration.
  - server role - the control node builds ``ssod`` with flit_core, in a fraction of the time that setuptools took.
  - >-
    config lookup - without terms, it only loads its code and its key. A first task that does so makes all later lookups quicker
    (docs/guide/lookups.md).
  - ssod - no longer reads its own writes back from the database.
bugfixes:
  - promote_master.yml - the report says if the database has lost values. The role names the candidates if ``sso_new_master`` is misspelled.
  - ssoctl secret restore - no longer calls the key of an older backup the current one.
  - import_variables.yml - the time to look for unused values no longer grows with the square of the hosts.
  - ssoctl config edit - names the line in which the space after a colon is missing.
