---
# Embedded: everything on one host, with SQLite. The host has a German locale. At the end, the data moves to PostgreSQL on db1.
platforms:
  - name: sso1
    release: trixie
    layers: [locales]
    locale: de_DE.UTF-8
    groups: [sso_servers]
  - name: db1  # site.yml installs PostgreSQL here. In other scenarios, the image contains it
    release: trixie
driver:
  warm: false  # here, Ansible's modules run exactly as on a user's hosts
ansible:
  env:
    PYTHONPATH: ""  # and Ansible runs exactly as on a user's control node
    # `scripts/test package` sets HOLDFAST_COLLECTIONS to the folder of an installed copy.
    ANSIBLE_COLLECTIONS_PATH: ${HOLDFAST_COLLECTIONS}:${MOLECULE_PROJECT_DIRECTORY}/collections
provisioner:
  inventory:
    links:
      group_vars: ../../tests/hosts/inventory/group_vars
scenario:
  test_sequence:
    - destroy
    - create
    - check
    - converge
    - side_effect
    - verify
    - destroy
verifier:
  name: testinfra
  options:
    hosts: ansible://sso_servers
    ansible-inventory: ${HOLDFAST_TESTHOSTS_STATE:-/var/lib/holdfast-testhosts}/mol-default/inventory.yml
