---
- name: Copy a store to this server, and import it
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

    - name: Copy it to this server
      ansible.builtin.copy:
        src: "{{ _sso_store_file }}"
        dest: "{{ __sso_store.path }}/store.yml"
        mode: "0600"
      changed_when: false
      check_mode: false
      diff: false

    - name: Import it
      ansible.builtin.shell: >-
        /usr/sbin/runuser -u {{ sso_operator }} -- {{ _sso_ssoctl }} import - --json {{ '--dry-run' if ansible_check_mode else '' }}
        {{ '--with-rights' if sso_store_with_rights | bool else '' }} <{{ __sso_store.path }}/store.yml
      args:
        chdir: /
      environment:
        LC_ALL: C.UTF-8
      register: __sso_import
      changed_when: (__sso_import.stdout | from_json).created.values() | sum > 0
      check_mode: false
  always:
    - name: Remove it from this server
      ansible.builtin.file:
        path: "{{ __sso_store.path }}"
        state: absent
      changed_when: false
      check_mode: false
      when: __sso_store.path is defined

- name: Show what was imported
  holdfast.sso._report:
    msg:
      - "{{ 'would be added' if ansible_check_mode else 'added' }}: {{ _sso_imported.created }}"
      - "there already: {{ _sso_imported.unchanged }}"
  vars:
    _sso_imported: "{{ __sso_import.stdout | from_json }}"
