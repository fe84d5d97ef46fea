---
# A cluster of two hosts, in which Pacemaker manages PostgreSQL and the master. They run Debian 12 with Pacemaker 2.1 and PostgreSQL 15.
# The other two hosts are a quorum device and a plain SSO server. c2 and q1 call themselves Ubuntu.
# Steps: extensions/molecule/config.yml lists them, the playbooks are in molecule/shared or beside this file, and the checks are in tests/.
driver:
  redfish: true
platforms:
  - {name: c1, release: bookworm, layers: [postgresql, pacemaker, ssod], groups: [sso_cluster, sso_database], disk: 4096}
  - {name: c2, release: bookworm, layers: [postgresql, pacemaker, ubuntu, ssod], groups: [sso_cluster, sso_database], disk: 4096}
  - {name: q1, release: bookworm, layers: [quorum, ubuntu], groups: [sso_quorum_device]}
  - {name: s1, release: trixie, layers: [ssod], groups: [sso_servers]}
  - {name: c3, release: bookworm, layers: [postgresql, pacemaker, ssod], groups: [spare], disk: 4096}
ansible:
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_PROJECT_DIRECTORY}/inventories/cluster/groups.yml
        - --inventory=${MOLECULE_PROJECT_DIRECTORY}/tests/hosts/inventory/hosts.yml
        - --inventory=${HOLDFAST_TESTHOSTS_STATE:-/var/lib/holdfast-testhosts}/mol-${MOLECULE_SCENARIO_NAME}/inventory.yml
