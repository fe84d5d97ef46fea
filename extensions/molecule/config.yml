---
# What the scenarios in molecule/ share. Molecule merges each molecule.yml over this file; a list there replaces the
# list here. Hosts are made by scripts/testhosts as environment mol-SCENARIO, and its inventory comes last: it wins.
# The tests read the list of inventories too (molecule/shared/support/scenario.py).
dependency:
  name: galaxy
  enabled: false
prerun: false
driver:
  name: default
ansible:
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_PROJECT_DIRECTORY}/inventories/standby/groups.yml
        - --inventory=${MOLECULE_PROJECT_DIRECTORY}/tests/hosts/inventory/hosts.yml
        - --inventory=${HOLDFAST_TESTHOSTS_STATE:-/var/lib/holdfast-testhosts}/mol-${MOLECULE_SCENARIO_NAME}/inventory.yml
  env:
    # create.yml links this checkout there, so that holdfast.sso.* is what is being edited.
    ANSIBLE_COLLECTIONS_PATH: ${MOLECULE_PROJECT_DIRECTORY}/collections
    ANSIBLE_LOG_PATH: ${MOLECULE_EPHEMERAL_DIRECTORY}/ansible.log
  cfg:
    defaults:
      forks: 10
      host_key_checking: true
      interpreter_python: /usr/bin/python3
      nocows: true
      callback_result_format: yaml
      retry_files_enabled: false
      internal_poll_interval: 0.01
    ssh_connection:
      pipelining: true
      ssh_args: -F /dev/null -o ControlMaster=auto -o ControlPersist=60s -o ServerAliveInterval=2 -o ServerAliveCountMax=3
  playbooks:
    create: ../shared/create.yml
    converge: ../shared/converge.yml
    destroy: ../shared/destroy.yml
scenario:
  test_sequence:
    - destroy
    - create
    - prepare
    - converge
    - idempotence
    - verify
    - destroy
verifier:
  name: testinfra
  options:
    junit-xml: ${MOLECULE_PROJECT_DIRECTORY}/reports/junit/${MOLECULE_SCENARIO_NAME}.xml
