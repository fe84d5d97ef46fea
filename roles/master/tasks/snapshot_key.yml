---
# A standby needs the master's key, so that it can make snapshots as soon as it becomes the master.
- name: Read the master's key for snapshots
  holdfast.sso.snapshot_key:
    wanted: "{{ _sso_predicted_snapshots }}"
  become: true
  delegate_to: "{{ _sso_current_master }}"
  run_once: true
  no_log: true  # the key opens nothing, but whoever has it can forge a snapshot
  register: __sso_snapshot_key

- name: Give the standbys the key for snapshots
  holdfast.sso.snapshot_key:
    content: "{{ __sso_snapshot_key.content }}"
  become: true
  delegate_to: "{{ item }}"
  loop: "{{ _sso_snapshot_key_takers if (__sso_snapshot_key | default({})).backup | default(none) is truthy else [] }}"
  run_once: true
  register: __sso_snapshot_key_copies
