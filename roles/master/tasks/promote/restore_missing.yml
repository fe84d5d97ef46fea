---
# Another server may have these secrets too, or nobody. So the promotion goes on without the backup, and its last check decides.
- name: Restore the control node's backup
  ansible.builtin.include_tasks: restore/on_host.yml
  vars:
    _sso_restore_to: "{{ _sso_candidate }}"
    _sso_is_restore_optional: true
  when: _sso_chosen_backup.exists and not _sso_chosen_backup.openers.error
