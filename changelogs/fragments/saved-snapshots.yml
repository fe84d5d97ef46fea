---
minor_changes:
  - ssoctl snapshot find - list the snapshots in several places, the newest last, without a running ``ssod``.
bugfixes:
  - ssoctl snapshot fetch, ssoctl snapshot unpack - report success only when the files and their names are on the disk.
