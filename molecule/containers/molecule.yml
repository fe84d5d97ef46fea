---
# A master, a standby and their database in podman's containers. The master is killed, and the standby is promoted.
# Run it with `molecule test -s containers`. All its steps are in this folder, so you can copy it: see docs/guide/test-in-containers.md.
dependency:
  name: galaxy
  enabled: false
prerun: false
ansible:
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_SCENARIO_DIRECTORY}/inventory/hosts.yml
  env:
    # In a clone of Holdfast, create.yml links the clone into the first folder. A copy of this scenario uses the installed collections.
    ANSIBLE_COLLECTIONS_PATH: ${MOLECULE_EPHEMERAL_DIRECTORY}/collections:${ANSIBLE_COLLECTIONS_PATH:-~/.ansible/collections}
  cfg:
    defaults:
      callback_result_format: yaml
      display_skipped_hosts: false
  playbooks:
    create: create.yml
    converge: converge.yml
    side_effect: side_effect.yml
    destroy: destroy.yml
scenario:
  test_sequence: [destroy, create, converge, idempotence, side_effect, verify, destroy]
verifier:
  name: testinfra
