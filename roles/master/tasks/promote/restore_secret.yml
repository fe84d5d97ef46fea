---
- name: Restore the control node's backup
  ansible.builtin.import_tasks: restore/on_host.yml
  vars:
    _sso_restore_to: "{{ _sso_candidate }}"

# The first test could not check the keyring, because there was none. An older ssod could not check anything without a keyring.
- name: Test the activation again, with the master secret in place
  holdfast.sso.master_server:
    state: active
    caller: "{{ _sso_candidate_operator }}"
  check_mode: true
  become: true
  delegate_to: "{{ _sso_candidate }}"
  run_once: true
  changed_when: false
  when: not _sso_is_cluster and not ansible_check_mode

- name: Record the time of the restore
  ansible.builtin.import_tasks: record_step.yml
  vars:
    _sso_step: "restored {{ _sso_chosen_backup.file | basename }}"
    _sso_step_result: "{{ 'would be done' if ansible_check_mode else __sso_restored.restored.current_key_id }}"
