---
# Other people's PostgreSQL: Patroni and PgBouncer on two hosts, and etcd on a third. Holdfast's playbooks touch only the SSO servers.
# Steps: extensions/molecule/config.yml lists them, the playbooks are in molecule/shared or beside this file, and the checks are in tests/.
driver: {names: true}
platforms:
  - {name: etcd, release: trixie, priority: true, layers: [postgresql, patroni], groups: [etcd_hosts]}
  - {name: pg1, release: trixie, priority: true, layers: [postgresql, patroni], groups: [patroni]}
  - {name: pg2, release: trixie, priority: true, layers: [postgresql, patroni], groups: [patroni]}
  - {name: m1, release: trixie, priority: true, layers: [ssod], groups: [sso_servers, sso_master]}
  - {name: m2, release: bookworm, priority: true, layers: [ssod], groups: [sso_servers, sso_standbys]}
  - {name: s1, release: trixie, priority: true, layers: [ssod], groups: [sso_servers]}
ansible:
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_PROJECT_DIRECTORY}/inventories/standby/groups.yml
        - --inventory=${MOLECULE_PROJECT_DIRECTORY}/tests/hosts/inventory/hosts.yml
        - --inventory=${MOLECULE_SCENARIO_DIRECTORY}/inventory/hosts.yml
        - --inventory=${HOLDFAST_TESTHOSTS_STATE:-/var/lib/holdfast-testhosts}/mol-${MOLECULE_SCENARIO_NAME}/inventory.yml
scenario:
  # No idempotence: test_login.py checks a second run.
  test_sequence: [destroy, create, prepare, converge, verify, destroy]
