---
bugfixes:
  - ssod - after a boot, a unit with C(LoadCredential=) waits for up to 45 s until the server has the keyring and has reached the database.
    Before, the unit failed at once. Add C(Restart=on-failure) and C(RestartSec=5) to such units, for a database that takes longer.
  - ssoctl - C(exec) and C(config watch) wait in the same way.
