---
# No standby has a sealed copy of the master secret, so the secret can only come from the backup file. The environment is also recovered to
# empty hosts. The inventory has host names instead of addresses, and Ansible logs in as an ordinary user.
# Steps: extensions/molecule/config.yml lists them, the playbooks are in molecule/shared or beside this file, and the checks are in tests/.
driver:
  names: true
platforms:
  - {name: db1, release: bookworm, layers: [postgresql, ssod], groups: [sso_database], user: admin}
  - {name: m1, release: trixie, layers: [ssod], groups: [sso_servers, sso_master], user: admin}
  - {name: m2, release: bookworm, layers: [ssod], groups: [sso_servers, sso_standbys], user: admin}
  # The next two hosts are empty until the environment is recovered to them.
  - {name: elsewhere, release: trixie, groups: [spare], user: admin}
  - {name: elsewhere-db, release: trixie, layers: [postgresql, ssod], groups: [spare], user: admin}
scenario:
  # No idempotence: standby_promotion proves it for this topology.
  test_sequence: [destroy, create, converge, verify, destroy]
