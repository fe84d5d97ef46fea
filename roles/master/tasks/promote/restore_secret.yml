---
# This comes before the old master steps down. If the backup cannot be decrypted, the old master stays.
- name: Restore the control node's backup
  ansible.builtin.import_tasks: restore/on_host.yml
  vars:
    _sso_restore_to: "{{ _sso_candidate }}"

# The first test could not check the keyring, because there was none.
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
