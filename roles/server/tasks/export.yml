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

    - name: Copy it to the control node
      holdfast.sso._fetch:
        src: "{{ __sso_store.path }}/store.yml"
        dest: "{{ _sso_store_file }}"
        is_private: true
  always:
    - name: Remove it from this server
      ansible.builtin.file:
        path: "{{ __sso_store.path }}"
        state: absent
      changed_when: false
      check_mode: false
      when: __sso_store.path is defined
