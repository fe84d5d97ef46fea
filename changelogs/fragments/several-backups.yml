---
minor_changes:
  - master_secret_backup - the option ``primary`` says that this backup must be the recorded one.
bugfixes:
  - master_secret_backup - a task and the role ``master``, or two tasks with different files, no longer replace their backups in every run.
    A current and intact backup on the same host stays the recorded one, unless you set ``primary``.
  - master_secret_backup - ``--diff`` shows why a backup is made, and changes of its reminder, recipients, key ids, mode and owner.
