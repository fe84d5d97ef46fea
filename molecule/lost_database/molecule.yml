---
# The first host has the database and the master. The tests destroy it, and spare hosts replace it.
# Steps: extensions/molecule/config.yml lists them, the playbooks are in molecule/shared or beside this file, and the checks are in tests/.
platforms:
  - {name: first, release: trixie, layers: [postgresql, ssod], groups: [sso_database, sso_servers, sso_master], user: admin}
  - {name: standby, release: bookworm, layers: [ssod], groups: [sso_servers, sso_standbys], user: admin}
  - {name: plain, release: trixie, layers: [ssod], groups: [sso_servers], user: admin}
  - {name: second, release: trixie, layers: [postgresql], groups: [spare], user: admin}
  - {name: third, release: trixie, layers: [postgresql, ssod], groups: [spare], user: admin}
ansible:
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_PROJECT_DIRECTORY}/inventories/standby/groups.yml
        - --inventory=${MOLECULE_PROJECT_DIRECTORY}/tests/hosts/inventory/hosts.yml
        - --inventory=${MOLECULE_SCENARIO_DIRECTORY}/inventory/hosts.yml
        - --inventory=${HOLDFAST_TESTHOSTS_STATE:-/var/lib/holdfast-testhosts}/mol-${MOLECULE_SCENARIO_NAME}/inventory.yml
scenario:
  test_sequence: [destroy, create, converge, verify, destroy]
