---
# Stand-ins for Enterprise Linux and Ubuntu (tests/hosts/standins). The EL hosts run firewalld. r1 and s2 are empty until a test needs them.
# Steps: extensions/molecule/config.yml lists them, the playbooks are in molecule/shared or beside this file, and the checks are in tests/.
platforms:
  - {name: db1, release: bookworm, layers: [el9], groups: [sso_database], user: admin}
  - {name: m1, release: bookworm, layers: [el9], groups: [sso_servers, sso_master], user: admin}
  - {name: m2, release: bookworm, layers: [monitoring, ubuntu, ssod], groups: [sso_servers, sso_standbys, sso_monitoring], user: admin}
  - {name: s2, release: bookworm, layers: [el9, el10], user: admin}
  - {name: r1, release: bookworm, layers: [el9, el10], user: admin}
ansible:
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_PROJECT_DIRECTORY}/inventories/standby/groups.yml
        - --inventory=${MOLECULE_PROJECT_DIRECTORY}/tests/hosts/inventory/hosts.yml
        - --inventory=${MOLECULE_SCENARIO_DIRECTORY}/inventory/hosts.yml
        - --inventory=${HOLDFAST_TESTHOSTS_STATE:-/var/lib/holdfast-testhosts}/mol-${MOLECULE_SCENARIO_NAME}/inventory.yml
scenario:
  # No idempotence: test_enterprise_linux.py checks a second run.
  test_sequence: [destroy, create, check, converge, verify, destroy]
