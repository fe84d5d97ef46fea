---
# Embedded: everything on one host, with SQLite. The host has a German locale. At the end, the data moves to PostgreSQL on db1.
# Steps: extensions/molecule/config.yml lists them, the playbooks are in molecule/shared or beside this file, and the checks are in tests/.
platforms:
  - name: sso1
    release: trixie
    layers: [locales]
    locale: de_DE.UTF-8
    groups: [sso_servers]
  - name: db1  # site.yml installs PostgreSQL here. In other scenarios, the image contains it
    release: trixie
ansible:
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_PROJECT_DIRECTORY}/inventories/embedded/groups.yml
        - --inventory=${MOLECULE_PROJECT_DIRECTORY}/tests/hosts/inventory/hosts.yml
        - --inventory=${MOLECULE_SCENARIO_DIRECTORY}/inventory/hosts.yml
        - --inventory=${HOLDFAST_TESTHOSTS_STATE:-/var/lib/holdfast-testhosts}/mol-${MOLECULE_SCENARIO_NAME}/inventory.yml
  env:
    # `scripts/test package` sets HOLDFAST_COLLECTIONS to the folder of an installed copy.
    ANSIBLE_COLLECTIONS_PATH: ${HOLDFAST_COLLECTIONS}:${MOLECULE_PROJECT_DIRECTORY}/collections
scenario:
  test_sequence:
    - destroy
    - create
    - check
    - converge
    - idempotence
    - verify
    - destroy
