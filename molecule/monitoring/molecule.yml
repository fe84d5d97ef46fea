---
# A real Prometheus and Alertmanager beside the database, and ansible-rulebook on the control node. The master's host loses power, an
# alert is sent in time, and a standby is promoted.
# Steps: extensions/molecule/config.yml lists them, the playbooks are in molecule/shared or beside this file, and the checks are in tests/.
platforms:
  - {name: db1, release: bookworm, layers: [postgresql, monitoring], groups: [sso_database, sso_monitoring]}
  - {name: m1, release: trixie, layers: [ssod], groups: [sso_servers, sso_master], disk: 2048}
  - {name: m2, release: bookworm, layers: [ssod], groups: [sso_servers, sso_standbys], disk: 2048}
  - {name: s1, release: bookworm, layers: [ssod], groups: [sso_servers]}
scenario:
  # No idempotence: the scenario interrupted checks a second run with the role monitoring.
  test_sequence: [destroy, create, converge, verify, destroy]
