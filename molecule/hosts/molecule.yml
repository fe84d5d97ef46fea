---
# Every other scenario depends on these tests: the test hosts work as described, and leave nothing behind.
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
