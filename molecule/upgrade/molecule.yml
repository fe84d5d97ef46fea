---
# The master with PostgreSQL beside it, a standby with another Python, and a plain server. The tests install the previous release on them.
# Steps: extensions/molecule/config.yml lists them, the playbooks are in molecule/shared or beside this file, and the checks are in tests/.
platforms:
  - {name: m1, release: trixie, layers: [postgresql], groups: [sso_servers, sso_master, sso_database]}
  - {name: m2, release: bookworm, groups: [sso_servers, sso_standbys]}
  - {name: s1, release: trixie, groups: [sso_servers]}
scenario:
  converge_sequence: [create]
  test_sequence: [destroy, create, verify, destroy]
