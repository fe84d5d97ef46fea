---
minor_changes:
  - ssoctl - C(ssoctl --help) lists the commands in groups, the common ones first, and begins with examples.
  - ssoctl - many messages and warnings are reworded. Exit codes and the members in the output of C(--json) are unchanged.
