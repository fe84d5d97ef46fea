---
# The master sends its snapshots to the host `storage`, which has an S3 server and an SFTP server. At the end, the first three hosts are lost,
# and the environment is recovered from the bucket.
# Steps: extensions/molecule/config.yml lists them, the playbooks are in molecule/shared or beside this file, and the checks are in tests/.
platforms:
  - {name: db1, release: trixie, layers: [postgresql, ssod], groups: [sso_database]}
  - {name: m1, release: trixie, layers: [ssod], groups: [sso_servers, sso_master], user: admin}
  - {name: m2, release: bookworm, layers: [ssod], groups: [sso_servers, sso_standbys], user: admin}
  - {name: storage, release: trixie, groups: [spare]}
  # It becomes a client before the loss.
  - {name: web, release: trixie, groups: [spare]}
  # The next hosts are empty until the environment is recovered to them.
  - {name: new, release: bookworm, layers: [ssod], groups: [spare], user: admin}
  - {name: new-db, release: trixie, layers: [postgresql, ssod], groups: [spare], user: admin}
  - {name: single, release: trixie, layers: [ssod], groups: [spare]}
  # The server of another environment.
  - {name: alone, release: trixie, layers: [ssod], groups: [spare]}
ansible:
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_PROJECT_DIRECTORY}/inventories/standby/groups.yml
        - --inventory=${MOLECULE_PROJECT_DIRECTORY}/tests/hosts/inventory/hosts.yml
        - --inventory=${MOLECULE_SCENARIO_DIRECTORY}/inventory/hosts.yml
        - --inventory=${HOLDFAST_TESTHOSTS_STATE:-/var/lib/holdfast-testhosts}/mol-${MOLECULE_SCENARIO_NAME}/inventory.yml
scenario:
  test_sequence: [destroy, create, prepare, converge, idempotence, verify, destroy]
