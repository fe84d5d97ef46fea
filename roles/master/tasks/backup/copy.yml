---
- name: Copy the backup and its description to {{ _sso_copy.directory }}
  delegate_to: "{{ _sso_copy.host | default('localhost') }}"
  run_once: true
  vars:
    _sso_at: "{{ hostvars[_sso_copy.host] if _sso_copy.host is defined else _sso_control_node }}"
    _sso_control_node: {ansible_connection: local, ansible_python_interpreter: "{{ ansible_playbook_python }}"}
    ansible_connection: "{{ _sso_at.ansible_connection | default('ssh') }}"
    ansible_python_interpreter: "{{ _sso_at.ansible_python_interpreter | default('auto_silent') }}"
    ansible_become: "{{ _sso_copy.host is defined }}"
  block:
    - name: Look for the directory
      ansible.builtin.stat:
        path: "{{ _sso_copy.directory }}"
      register: __sso_copy_directory

    - name: Refuse a missing directory
      holdfast.sso.refuse:
        reasons: >-
          {{ _sso_copy.host | default('the control node') }} has no directory {{ _sso_copy.directory }} for a copy of the backup: mount or make
          it, or take it out of sso_backup_copies. The backup itself is made and verified
      when: not __sso_copy_directory.stat.isdir | default(false)

    - name: Copy the backup and its description
      ansible.builtin.copy:
        src: "{{ item }}"
        dest: "{{ _sso_copy.directory }}/{{ item | basename }}"
        mode: "0600"
        backup: true  # an altered copy may be another backup
      diff: false
      loop: ["{{ _sso_kept_backup }}", "{{ _sso_kept_backup }}.about.json"]
      loop_control:
        label: "{{ item | basename }}"
