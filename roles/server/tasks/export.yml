---
- name: Export the store, and copy it to the control node
  become: true
  block:
    - name: Make a directory for it on this server
      ansible.builtin.tempfile:
        state: directory
        suffix: .store
      register: __sso_store
      # The end of this block removes the directory, so the host does not change.
      changed_when: false
      check_mode: false

    - name: Export the store
      ansible.builtin.shell: umask 077 && /usr/sbin/runuser -u {{ sso_operator }} -- {{ _sso_ssoctl }} export >{{ __sso_store.path }}/store.yml
      args:
        chdir: /
      environment:
        LC_ALL: C.UTF-8
      changed_when: false
      check_mode: false

    - name: Make the directory for it on the control node
      holdfast.sso._on_control_node:
        module: ansible.builtin.file
        args:
          path: "{{ _sso_store_file | dirname }}"
          state: directory
          mode: "0700"
      # An existing directory keeps its mode.
      when: _sso_store_file | dirname is not ansible.builtin.directory

    - name: Copy it to the control node
      ansible.builtin.fetch:
        src: "{{ __sso_store.path }}/store.yml"
        dest: "{{ _sso_store_file }}"
        flat: true

    - name: Keep it private on the control node
      holdfast.sso._on_control_node:
        module: ansible.builtin.file
        args:
          path: "{{ _sso_store_file }}"
          mode: "0600"
      when: _sso_store_file is ansible.builtin.file

    - name: Write it to the disk of the control node
      holdfast.sso._on_control_node:
        module: ansible.builtin.command
        args:
          argv: ["{{ ansible_playbook_python }}", -c, "import os; os.sync()"]
      changed_when: false
      when: _sso_store_file is ansible.builtin.file
  always:
    - name: Remove it from this server
      ansible.builtin.file:
        path: "{{ __sso_store.path }}"
        state: absent
      changed_when: false
      check_mode: false
      when: __sso_store.path is defined
