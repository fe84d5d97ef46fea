---
- name: Ask every server for its state
  ansible.builtin.import_tasks: gather_state.yml
  vars:
    _sso_asked_server_is: "{{ 'needed' if inventory_hostname == sso_restore_host | default('') else 'optional' }}"

- name: Choose the backup, and refuse a restore that cannot work
  holdfast.sso._choose_backup:
  run_once: true
  register: __sso_chosen

- name: Restore the master secret
  holdfast.sso._restore:
    backup: "{{ __sso_chosen.backup }}"
  become: true
  delegate_to: "{{ sso_restore_host }}"
  run_once: true
  register: __sso_restored

- name: Name the secrets that stay pruned
  holdfast.sso._report:
    msg: >-
      the restore leaves out these secrets of the backup, because they are pruned: {{ __sso_restored.restored.left_out_key_ids | join(', ') }}.
      To undo a prune, see docs/operations/rotation.md
  run_once: true
  when: __sso_restored.restored.left_out_key_ids | default([]) is truthy
