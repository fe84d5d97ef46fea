---
# The role master makes the key for snapshots, because that needs the passphrase of the backups.
- name: Remove the files for snapshots that this server does not need
  ansible.builtin.file:
    path: "{{ item }}"
    state: absent
  loop: "{{ _sso_snapshot_leftovers }}"

- name: Let ssod write to the directories for snapshots
  holdfast.sso.snapshot_directories:
    paths: "{{ _sso_snapshot_directories }}"
    user: "{{ _sso_user }}"
  timeout: 60  # a network file system may not answer
  register: __sso_snapshot_directories
  when: _sso_snapshot_directories | length > 0

- name: Install rclone
  holdfast.sso.packages:
    names: "{{ _sso_os.rclone_packages }}"
    manager: "{{ _sso_os.package_manager }}"
  when: _sso_needs_rclone and not _sso_rclone_programs | intersect(__sso_state.host.files)

- name: Install the configuration of rclone
  holdfast.sso.secret_copy:
    src: "{{ _sso_rclone_source }}"
    dest: "{{ _sso_rclone_config }}"
    owner: root
    group: "{{ _sso_user }}"
    mode: "0640"
  register: __sso_rclone_config
  when: _sso_needs_rclone

- name: Record whether the places must be tried at the end of the run
  ansible.builtin.set_fact:
    _sso_snapshot_settings_changed: >-
      {{ _sso_plan.changed or __sso_rclone_config is changed or __sso_snapshot_directories is changed
         or __sso_snapshot_directories.needs_restart | default(false) }}
