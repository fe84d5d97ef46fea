---
# The master with PostgreSQL beside it, a standby, a plain server, and a spare host that is added, removed, and later replaces another one.
# Steps: extensions/molecule/config.yml lists them, the playbooks are in molecule/shared or beside this file, and the checks are in tests/.
platforms:
  - {name: m1, release: trixie, layers: [postgresql, ssod], groups: [sso_servers, sso_master, sso_database]}
  - {name: m2, release: trixie, layers: [ssod], groups: [sso_servers, sso_standbys]}
  - {name: s1, release: bookworm, layers: [ssod], groups: [sso_servers]}
  - {name: s2, release: trixie, groups: [spare]}
scenario:
  # No idempotence: standby_promotion proves it for this topology.
  test_sequence: [destroy, create, prepare, converge, verify, destroy]
