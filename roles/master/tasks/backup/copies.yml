---
- name: Give the servers the backup
  ansible.builtin.import_role:
    name: holdfast.sso.pki
    tasks_from: store
    public: false

- name: Give the standbys the key for snapshots
  ansible.builtin.import_tasks: snapshot_key.yml
  # A standby must not stop a backup or a rotation. The next site.yml fails if it still lacks the key.
  ignore_errors: "{{ _sso_is_making_backup | default(false) }}"  # noqa: ignore-errors
  ignore_unreachable: "{{ _sso_is_making_backup | default(false) }}"
  when: _sso_copies_snapshot_key

# This also replaces copies that are missing or altered.
- name: Copy the backup to another place
  ansible.builtin.include_tasks: backup/copy.yml
  # In check mode, a new backup does not exist yet and cannot be copied.
  loop: "{{ _sso_backup_copies if _sso_kept_backup else [] }}"
  loop_control:
    loop_var: _sso_copy
    label: "{{ _sso_copy.host | default('the control node') }}:{{ _sso_copy.directory }}"
