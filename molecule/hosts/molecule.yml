---
# Every other scenario depends on these tests: the test hosts work as described, and leave nothing behind.
# Steps: extensions/molecule/config.yml lists them, the playbooks are in molecule/shared or beside this file, and the checks are in tests/.
driver:
  redfish: true
platforms:
  - name: thirteen
    release: trixie
    disk: 256
  - name: twelve
    release: bookworm
    layers: [pacemaker]
ansible:
  playbooks:
    converge: converge.yml
