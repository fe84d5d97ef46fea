---
minor_changes:
  - ssoctl audit show - say on standard error that the log is only that of this host.
  - ssoctl audit show - C(--subject APP/NAME) also finds the C(new version) and C(import store) lines of the entry.
bugfixes:
  - ssoctl audit - tell a user without root why the log cannot be read, and exit with code 3, instead of calling C(ssod.toml) refused.
