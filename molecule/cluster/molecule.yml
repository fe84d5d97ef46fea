---
# Two members, a quorum device, a PostgreSQL host and a plain SSO server. All members run Debian 12 with Pacemaker 2.1. Ansible logs in as
# an ordinary user, whose sudo asks for a different password on each host. db1 calls itself Ubuntu.
# Steps: extensions/molecule/config.yml lists them, the playbooks are in molecule/shared or beside this file, and the checks are in tests/.
driver:
  redfish: true
platforms:
  - {name: c1, release: bookworm, layers: [pacemaker, ssod], groups: [sso_cluster], disk: 2048, user: admin, password: "€ of c1"}
  - {name: c2, release: bookworm, layers: [pacemaker, ssod], groups: [sso_cluster], disk: 2048, user: admin, password: "€ of c2"}
  - {name: q1, release: bookworm, layers: [quorum], groups: [sso_quorum_device], user: admin, password: "€ of q1"}
  - {name: db1, release: bookworm, layers: [postgresql, ubuntu], groups: [sso_database], user: admin, password: "€ of db1"}
  - {name: s1, release: trixie, layers: [ssod], groups: [sso_servers], user: admin, password: "€ of s1"}
  - {name: c3, release: bookworm, layers: [pacemaker, ssod], groups: [spare], user: admin, password: "€ of c3"}
ansible:
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_PROJECT_DIRECTORY}/inventories/cluster/groups.yml
        - --inventory=${MOLECULE_PROJECT_DIRECTORY}/tests/hosts/inventory/hosts.yml
        - --inventory=${MOLECULE_SCENARIO_DIRECTORY}/inventory/hosts.yml
        - --inventory=${HOLDFAST_TESTHOSTS_STATE:-/var/lib/holdfast-testhosts}/mol-${MOLECULE_SCENARIO_NAME}/inventory.yml
