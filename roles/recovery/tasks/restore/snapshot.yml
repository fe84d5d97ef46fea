---
# Runs on all hosts. The master and the standbys list their snapshots, and the server that fills the database tries the copies of the newest.
- name: List the snapshots on this host and in its places
  holdfast.sso._restore_database:
    step: list_snapshots
  when: inventory_hostname in _sso_restore.snapshot_hosts
  register: __sso_listed

- name: Choose the snapshot, and refuse to guess
  holdfast.sso._restore_database:
    step: choose_snapshot
  delegate_to: "{{ inventory_hostname }}"
  run_once: true
  register: __sso_chosen_snapshot

- name: Try one copy of the snapshot after the other
  holdfast.sso._restore_database:
    step: open_copy
    attempt: "{{ item }}"
  delegate_to: "{{ item.host }}"
  loop: "{{ __sso_chosen_snapshot.attempts }}"
  loop_control:
    label: "{{ item.label }}"
    break_when: __sso_copies.opened is defined or __sso_copies is failed or __sso_copies is unreachable
  when: inventory_hostname == _sso_restore.server
  register: __sso_copies
