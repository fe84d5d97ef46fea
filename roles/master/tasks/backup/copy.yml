---
- name: Copy the backup and its description to {{ _sso_copy.directory }}
  delegate_to: "{{ _sso_copy.host | default(inventory_hostname) }}"
  become: true
  run_once: true
  block:
    - name: Look for the directory
      ansible.builtin.stat:
        path: "{{ _sso_copy.directory }}"
      register: __sso_copy_directory
      when: _sso_copy.host is defined

    - name: Refuse a missing directory
      holdfast.sso._refuse:
        reasons: >-
          {{ _sso_copy.host | default('the control node') }} has no directory {{ _sso_copy.directory }} for a copy of the backup: mount or make
          it, or take it out of sso_backup_copies. The backup itself is made and verified
      when: not (__sso_copy_directory.stat.isdir | default(false) if _sso_copy.host is defined else _sso_copy.directory is directory)

    - name: Copy the backup and its description to a host
      ansible.builtin.copy:
        src: "{{ item }}"
        dest: "{{ _sso_copy.directory }}/{{ item | basename }}"
        mode: "0600"
        backup: true  # an altered copy may be another backup
      diff: false
      loop: &files ["{{ _sso_kept_backup }}", "{{ _sso_kept_backup }}.about.json"]
      loop_control:
        label: "{{ item | basename }}"
      when: _sso_copy.host is defined

    - name: Copy the backup and its description on the control node
      holdfast.sso._backup_copy:
        files: *files
        directory: "{{ _sso_copy.directory }}"
      when: _sso_copy.host is not defined
