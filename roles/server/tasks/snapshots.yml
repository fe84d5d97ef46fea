---
# The role master makes the key for snapshots, because that needs the passphrase of the backups.
- name: Remove the files for snapshots that this server does not need
  ansible.builtin.file:
    path: "{{ item }}"
    state: absent
  loop: "{{ _sso_host.snapshot_leftovers }}"

- name: Let ssod write to the directories for snapshots
  holdfast.sso.snapshot_directories:
    paths: "{{ _sso_host.snapshot_directories }}"
    user: "{{ _sso_user }}"
  timeout: "{{ _sso_host.task_seconds }}"  # a network file system may not answer
  register: __sso_snapshot_directories
  when: _sso_host.snapshot_directories is truthy

- name: Install rclone
  holdfast.sso._packages:
    names: "{{ _sso_os.rclone_packages }}"
    manager: "{{ _sso_os.package_manager }}"
  when: _sso_host.lacks_rclone

- name: Configure rclone
  when: _sso_host.rclone_config != ''
  block:
    - name: Find the files that belong to the configuration of rclone
      holdfast.sso._rclone_files:
        config: "{{ _sso_host.rclone_config }}"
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
      holdfast.sso._secret_copy:
        src: "{{ item }}"
        dest: "{{ _sso_rclone_config if item == _sso_host.rclone_config else _sso_rclone_directory ~ '/' ~ item | basename }}"
        owner: root
        group: "{{ _sso_user }}"
        mode: "0640"
      loop: "{{ __sso_rclone_files.paths + [_sso_host.rclone_config] }}"
      register: __sso_rclone_config

    - name: Find the files that no longer belong to it
      ansible.builtin.find:
        paths: "{{ _sso_rclone_directory }}"
        excludes: "{{ __sso_rclone_files.names }}"
      register: __sso_stale_rclone_files
      when: _sso_rclone_directory in _sso_host.found.files

    - name: Remove the files that no longer belong to it
      ansible.builtin.file:
        path: "{{ item }}"
        state: absent
      loop: "{{ __sso_stale_rclone_files.files | default([]) | map(attribute='path') | sort }}"
      register: __sso_rclone_removal

- name: Record whether the places must be tried at the end of the run
  ansible.builtin.set_fact:
    _sso_places_changed: "{{ __sso_rclone_config is changed or __sso_rclone_removal is changed or __sso_snapshot_directories is changed }}"
