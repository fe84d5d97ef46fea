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
  # a network file system may not answer
  timeout: "{{ '_ansible.login.task_timeout' | holdfast.sso._decide(host=inventory_hostname, hostvars=hostvars, at_least=60) }}"
  register: __sso_snapshot_directories
  when: _sso_snapshot_directories | length > 0

- name: Install rclone
  holdfast.sso.packages:
    names: "{{ _sso_os.rclone_packages }}"
    manager: "{{ _sso_os.package_manager }}"
  when: _sso_snapshot_remotes is truthy and not _sso_rclone_programs | intersect(__sso_state.host.files)

- name: Configure rclone
  when: _sso_snapshot_remotes is truthy
  block:
    - name: Find the files that belong to the configuration of rclone
      holdfast.sso._rclone_files:
        config: "{{ _sso_rclone_source }}"
      register: __sso_rclone_files

    - name: Make the directory for these files
      ansible.builtin.file:
        path: "{{ _sso_rclone_directory }}"
        state: directory
        owner: root
        group: "{{ _sso_user }}"
        mode: "0750"
      when: __sso_rclone_files.paths | length > 0

    # The configuration is last, because ssod may start rclone at any moment.
    - name: Install the configuration of rclone, and its files
      holdfast.sso.secret_copy:
        src: "{{ item }}"
        dest: "{{ _sso_rclone_config if item == _sso_rclone_source else _sso_rclone_directory ~ '/' ~ item | basename }}"
        owner: root
        group: "{{ _sso_user }}"
        mode: "0640"
      loop: "{{ __sso_rclone_files.paths + [_sso_rclone_source] }}"
      register: __sso_rclone_config

    - name: Find the files that no longer belong to it
      ansible.builtin.find:
        paths: "{{ _sso_rclone_directory }}"
        excludes: "{{ __sso_rclone_files.names }}"
      register: __sso_stale_rclone_files
      when: _sso_rclone_directory in __sso_state.host.files

    - name: Remove the files that no longer belong to it
      ansible.builtin.file:
        path: "{{ item }}"
        state: absent
      loop: "{{ __sso_stale_rclone_files.files | default([]) | map(attribute='path') | sort }}"
      register: __sso_rclone_removal

- name: Record whether the places must be tried at the end of the run
  ansible.builtin.set_fact:
    _sso_snapshot_settings_changed: >-
      {{ _sso_plan.changed or __sso_rclone_config is changed or __sso_rclone_removal is changed or __sso_snapshot_directories is changed }}
