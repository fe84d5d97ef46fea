---
bugfixes:
  - A playbook waits up to 30 s for a database whose address is moving, instead of failing with ``no answer within 1.2 s``.
  - A directory gets snapshots again after you have masked the mount unit of its line in ``/etc/fstab``.
  - The status tells a read-only database from one that is not reachable, and says if the backup is on a removed server.
