---
# Tests the role without Holdfast's servers. Install the collection, and run: TEST_INVENTORY=FILE molecule test
# FILE names one host with systemd that you can throw away. In your own scenario, keep your driver, and add only `env`.
dependency:
  name: galaxy
  enabled: false
prerun: false
ansible:
  env:
    HOLDFAST_MOCK: "1"
  executor:
    args:
      ansible_playbook:
        - --inventory=${TEST_INVENTORY:-TEST_INVENTORY-is-not-set}
  cfg:
    inventory:
      any_unparsed_is_failed: true  # without a host, every step would pass
scenario:
  test_sequence: [converge, idempotence, verify]
