---
bugfixes:
  - ssod - a clock that is wrong for up to a day no longer removes deleted values, retired secrets or other rows. After a jump of the host's
    or the database's clock, ``ssod`` logs a warning and pauses all expiry for 24 running hours. It also does so after it was stopped for more
    than 15 minutes, and on the first day after this upgrade.
  - ssod - a wrong clock no longer changes the order of changes, master secrets and backups, and no longer silences an event.
  - backup_environment.yml - the directory of a new dump sorts after the earlier ones, even if the control node's clock is or was wrong.
  - server role - logrotate skips the audit log while the host's clock is behind, and keeps two more files.
