---
- name: Refuse to begin without files, or with two files of the same name
  holdfast.sso._refuse:
    reasons: >-
      sso_original_files must name files of Enterprise Single Sign-On on this control node, and no two with the same name:
      -e sso_original_files=applications.xml,mappings.xml
  when: _sso_original_files | length == 0 or _sso_original_files | map('basename') | unique | length < _sso_original_files | length

- name: Copy files of Enterprise Single Sign-On to this server, and import them
  become: true
  vars:
    _sso_on_server: "{{ __sso_original.path }}"
    _sso_lifetime: "{{ 600 + 10 * _sso_original_files | length }}"
  block:
    - name: Make a directory for them in this server's memory
      ansible.builtin.tempfile:
        path: /dev/shm
        state: directory
        suffix: .original
      register: __sso_original
      # The end of this block removes the directory, so the host does not change.
      changed_when: false
      check_mode: false

    - name: Give it to the user who imports
      ansible.builtin.file:
        path: "{{ _sso_on_server }}"
        owner: "{{ sso_operator }}"
        mode: "0700"
      changed_when: false
      check_mode: false

    - name: Copy them to the server
      holdfast.sso._secret_copy:
        src: "{{ item }}"
        dest: "{{ _sso_on_server }}/{{ item | basename }}"
        lifetime: "{{ _sso_lifetime }}"
        owner: "{{ sso_operator }}"
      loop: "{{ _sso_original_files + ([_sso_original_accounts] if _sso_original_accounts is file else []) }}"
      changed_when: false
      check_mode: false

    - name: Copy the password of encrypted exports to the server
      holdfast.sso._secret_copy:
        src: "{{ sso_original_passphrase_file | holdfast.sso.full_path }}"
        dest: "{{ _sso_on_server }}/.password"
        lifetime: "{{ _sso_lifetime }}"
        owner: "{{ sso_operator }}"
      when: sso_original_passphrase_file is truthy
      changed_when: false
      check_mode: false

    - name: Copy the key of a running server's export to the server
      holdfast.sso._secret_copy:
        src: "{{ sso_original_identity_file | holdfast.sso.full_path }}"
        dest: "{{ _sso_on_server }}/.key"
        lifetime: "{{ _sso_lifetime }}"
        owner: "{{ sso_operator }}"
      when: sso_original_identity_file is truthy
      changed_when: false
      check_mode: false

    - name: List the Windows accounts in them
      ansible.builtin.command:
        argv: "{{ ['/usr/sbin/runuser', '-u', sso_operator, '--', _sso_ssoctl, 'original', 'accounts', '--output', _sso_original_accounts | basename]
                  + (['--environment', _sso_original_options.environment] if _sso_original_options.environment is defined else [])
                  + (['--encoding', _sso_original_options.encoding] if _sso_original_options.encoding is defined else [])
                  + _sso_original_files | map('basename') | list }}"
        chdir: "{{ _sso_on_server }}"
      environment:
        LC_ALL: C.UTF-8
      register: __sso_original_listed
      changed_when: false
      check_mode: false

    - name: Copy the list to this control node
      ansible.builtin.fetch:
        src: "{{ _sso_on_server }}/{{ _sso_original_accounts | basename }}"
        dest: "{{ _sso_original_accounts }}"
        flat: true

    - name: Say that check mode does not write new accounts to the list
      holdfast.sso._report:
        msg: "{{ _sso_original_accounts }} lacks accounts of these files. Run this once without --check: it adds them, for you to fill in"
      when: ansible_check_mode and 'next:' in __sso_original_listed.stdout

    - name: Import them
      holdfast.sso.original_import:
        files: "{{ _sso_original_files | map('basename') | map('regex_replace', '^', _sso_on_server ~ '/') | list }}"
        accounts: "{{ _sso_on_server }}/{{ _sso_original_accounts | basename }}"
        passphrase_file: "{{ _sso_on_server ~ '/.password' if sso_original_passphrase_file is truthy else omit }}"
        identity_file: "{{ _sso_on_server ~ '/.key' if sso_original_identity_file is truthy else omit }}"
        tables: "{{ _sso_on_server }}/mappings"
        replace: "{{ _sso_original_options.replace | default(omit) }}"
        accept_placeholders: "{{ _sso_original_options.accept_placeholders | default(omit) }}"
        name: "{{ _sso_original_options.name | default(omit) }}"
        without: "{{ _sso_original_options.without | default(omit) }}"
        open: "{{ _sso_original_options.open | default(omit) }}"
        environment: "{{ _sso_original_options.environment | default(omit) }}"
        encoding: "{{ _sso_original_options.encoding | default(omit) }}"
        caller: "{{ sso_operator }}"
        ssoctl: "{{ _sso_ssoctl }}"
      register: __sso_original_import

    - name: Copy the tables for credentials to this control node
      holdfast.sso._fetch:
        src: "{{ item }}"
        dest: "{{ _sso_original_accounts | dirname }}/mappings/{{ item | basename }}"
        is_private: true
      loop: "{{ __sso_original_import.tables }}"
      # Keep an existing table, because people may have filled it in.
      when: (_sso_original_accounts | dirname ~ '/mappings/' ~ item | basename) is not exists
  always:
    - name: Remove them from this server
      ansible.builtin.file:
        path: "{{ __sso_original.path }}"
        state: absent
      changed_when: false
      check_mode: false
      when: __sso_original.path is defined

- name: Show what was imported
  holdfast.sso._report:
    msg: "{{ __sso_original_import.plan + [__sso_original_import.equal ~ ' applications are equal'] }}"
