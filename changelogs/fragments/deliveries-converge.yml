---
minor_changes:
  - deliveries - ``ssoctl deliver status --json`` has the fields ``verdict`` and ``units_down``.
bugfixes:
  - >-
    deliveries - a right password no longer stays reverted if its target gets it a little later. A unit gets a second try 60 s plus its
    ``spread`` after a revert, and both sets of files in turn while it is broken.
  - deliveries - one crash that systemd heals causes no revert. Nor does a unit go back to files that ``check`` refuses while the newest pass.
  - deliveries - ``check`` refuses a value at most five times while the old files pass, because a failed login can lock an account.
  - deliveries - the service no longer starts a unit that a person has disabled or masked. It starts one that had failed before only once for each value.
  - >-
    delivery, change_password.yml - fail if a unit worked before, and does not work now. A unit whose program has ended with 0 is no longer
    ``current``. After a new credential has failed, the task starts the unit again without it.
  - deliveries - the time and the writes of a change no longer grow with the square of the number of files.
