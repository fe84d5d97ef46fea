---
# A database cluster whose members are replaced, retired and lost. It begins as in the scenario database_cluster, with spare hosts beside it.
# Steps: extensions/molecule/config.yml lists them, the playbooks are in molecule/shared or beside this file, and the checks are in tests/.
driver:
  redfish: true
platforms:
  - {name: c1, release: trixie, layers: [postgresql, pacemaker, ssod], groups: [sso_cluster, sso_database]}
  - {name: c2, release: trixie, layers: [postgresql, pacemaker, ssod], groups: [sso_cluster, sso_database]}
  - {name: c3, release: trixie, layers: [postgresql, pacemaker, ssod], groups: [sso_cluster, sso_database]}
  - {name: s1, release: trixie, layers: [ssod], groups: [sso_servers]}
  - {name: c4, release: trixie, layers: [postgresql, pacemaker, ssod], groups: [spare]}
  - {name: c5, release: trixie, layers: [postgresql, pacemaker, ssod], groups: [spare]}
  - {name: c6, release: trixie, layers: [postgresql, pacemaker, ssod], groups: [spare]}
  - {name: q1, release: trixie, layers: [quorum], groups: [spare]}
ansible:
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_PROJECT_DIRECTORY}/inventories/cluster/groups.yml
        - --inventory=${MOLECULE_PROJECT_DIRECTORY}/tests/hosts/inventory/hosts.yml
        - --inventory=${HOLDFAST_TESTHOSTS_STATE:-/var/lib/holdfast-testhosts}/mol-${MOLECULE_SCENARIO_NAME}/inventory.yml
