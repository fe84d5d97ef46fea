---
# A PostgreSQL host, the master with a PKCS#11 token, a standby with a TPM2, and a plain SSO server on Debian 12. Their addresses are IPv6.
# Their certificates come from an external intermediate CA.
# Steps: extensions/molecule/config.yml lists them, the playbooks are in molecule/shared or beside this file, and the checks are in tests/.
platforms:
  - {name: db1, ipv6: true, release: trixie, layers: [postgresql], groups: [sso_database]}
  - {name: m1, ipv6: true, release: trixie, layers: [tokens, ssod], groups: [sso_servers, sso_master]}
  - {name: m2, ipv6: true, release: trixie, layers: [tokens, ssod], groups: [sso_servers, sso_standbys]}
  - {name: s1, ipv6: true, release: bookworm, layers: [client, ssod], groups: [sso_servers]}
ansible:
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_PROJECT_DIRECTORY}/inventories/standby/groups.yml
        - --inventory=${MOLECULE_PROJECT_DIRECTORY}/tests/hosts/inventory/hosts.yml
        - --inventory=${MOLECULE_SCENARIO_DIRECTORY}/inventory/hosts.yml
        - --inventory=${HOLDFAST_TESTHOSTS_STATE:-/var/lib/holdfast-testhosts}/mol-${MOLECULE_SCENARIO_NAME}/inventory.yml
scenario:
  # No idempotence: test_sealing.py checks a second run.
  test_sequence: [destroy, create, prepare, converge, verify, destroy]
