---
# Runs on all hosts. One of them proves the dump, and converts it to SQLite.
- name: Refuse files that cannot be opened, and choose the host that opens them
  holdfast.sso._restore_database:
    step: choose_dump
  delegate_to: "{{ inventory_hostname }}"
  run_once: true
  register: __sso_chosen_dump

- name: Install PostgreSQL, which reads its dumps
  ansible.builtin.include_role:
    name: holdfast.sso.database
    tasks_from: install
  vars:
    _sso_database_runs: false  # a new host has no settings of ours that it could reload
  when: inventory_hostname == __sso_chosen_dump.installing_host

- name: Open the dump in a scratch place
  holdfast.sso._restore_database:
    step: prove_dump
    chosen: "{{ __sso_chosen_dump }}"
  when: inventory_hostname == __sso_chosen_dump.host
  register: __sso_proved_dump
