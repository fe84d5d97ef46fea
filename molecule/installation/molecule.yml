---
# Empty hosts, on which the tests follow the two installation pages as a reader would.
# Steps: extensions/molecule/config.yml lists them, the playbooks are in molecule/shared or beside this file, and the checks are in tests/.
driver:
  redfish: true
platforms:
  - {name: m1, release: trixie, user: admin}
  - {name: m2, release: trixie, user: admin}
  - {name: s1, release: bookworm, user: admin}
  - {name: db1, release: trixie, user: admin}
  - {name: c1, release: trixie, user: admin, realtime: true}
  - {name: c2, release: trixie, user: admin, realtime: true}
  - {name: c3, release: trixie, user: admin, realtime: true}
scenario:
  test_sequence: [destroy, create, verify, destroy]
