---
breaking_changes:
  - >-
    ``site.yml`` refuses two places for snapshots that lead to one directory, because the shorter retention removed the snapshots of both.
    Take one of them out of ``sso_snapshot_places``.
  - >-
    A recovered environment names its snapshots ``NAME.recovered.TIME-...``, and removes only these. A test recovery with the same name and
    place removed the snapshots of the real environment. After a real recovery, delete the earlier snapshots when you no longer need them.
bugfixes:
  - >-
    ``restore_database.yml`` asks you to name the snapshot if a place also has those of a test recovery. It took the newest of both.
