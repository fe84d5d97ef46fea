---
# One host with every role. This run of site.yml is the reference for another host, on which the test kills site.yml again and again.
# Steps: extensions/molecule/config.yml lists them, the playbooks are in molecule/shared or beside this file, and the checks are in tests/.
platforms:
  - {name: all1, release: bookworm, layers: [postgresql, monitoring, ssod], groups: [sso_servers, sso_master, sso_database, sso_monitoring]}
scenario:
  # No idempotence: the tests check a second run on the other host.
  test_sequence: [destroy, create, converge, verify, destroy]
