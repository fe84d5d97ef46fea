---
# Another server may have these secrets too, or nobody. So the promotion goes on without the backup, and its last check decides.
- name: Restore the control node's backup
  ansible.builtin.include_tasks: restore/on_host.yml
  vars:
    _sso_restore_to: "{{ _sso_candidate }}"
    _sso_is_restore_optional: true
  when: _sso_chosen_backup.exists and not _sso_chosen_backup.openers.error

- name: Record the result of the restore
  ansible.builtin.import_tasks: record_step.yml
  vars:
    _sso_step: restored the missing secrets
    _sso_step_result: >-
      {{ '_master.restore.describe_missing' | holdfast.sso._decide(
           key_ids=_sso_promotion.missing_key_ids, backup=_sso_chosen_backup, result=__sso_restored | default({}), check_mode=ansible_check_mode) }}
