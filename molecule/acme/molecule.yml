---
# All certificates come from certbot and real ACME servers (pebble). The host of PostgreSQL and Prometheus has no ssod.
# Steps: extensions/molecule/config.yml lists them, the playbooks are in molecule/shared or beside this file, and the checks are in tests/.
driver: {names: true}
platforms:
  - {name: db1, release: trixie, layers: [postgresql, monitoring, acme], groups: [sso_database, sso_monitoring]}
  - {name: m1, release: trixie, layers: [acme, ssod], groups: [sso_servers, sso_master]}
  - {name: m2, release: bookworm, layers: [acme, ssod], groups: [sso_servers, sso_standbys]}
ansible:
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_PROJECT_DIRECTORY}/inventories/standby/groups.yml
        - --inventory=${MOLECULE_PROJECT_DIRECTORY}/tests/hosts/inventory/hosts.yml
        - --inventory=${MOLECULE_SCENARIO_DIRECTORY}/inventory/hosts.yml
        - --inventory=${HOLDFAST_TESTHOSTS_STATE:-/var/lib/holdfast-testhosts}/mol-${MOLECULE_SCENARIO_NAME}/inventory.yml
scenario:
  # No idempotence: test_renewals.py checks a second run.
  test_sequence: [destroy, create, prepare, converge, verify, destroy]
