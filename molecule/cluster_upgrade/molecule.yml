---
# A database cluster of three and a plain server. The test installs the previous release on them.
# Steps: extensions/molecule/config.yml lists them, the playbooks are in molecule/shared or beside this file, and the checks are in tests/.
driver:
  redfish: true
platforms:
  - {name: c1, release: trixie, layers: [postgresql, pacemaker], groups: [sso_cluster, sso_database]}
  - {name: c2, release: trixie, layers: [postgresql, pacemaker], groups: [sso_cluster, sso_database]}
  - {name: c3, release: trixie, layers: [postgresql, pacemaker], groups: [sso_cluster, sso_database]}
  - {name: s1, release: trixie, groups: [sso_servers]}
scenario:
  converge_sequence: [create]
  test_sequence: [destroy, create, verify, destroy]
ansible:
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_PROJECT_DIRECTORY}/inventories/cluster/groups.yml
        - --inventory=${MOLECULE_PROJECT_DIRECTORY}/tests/hosts/inventory/hosts.yml
        - --inventory=${HOLDFAST_TESTHOSTS_STATE:-/var/lib/holdfast-testhosts}/mol-${MOLECULE_SCENARIO_NAME}/inventory.yml
