---
# Runs on one server. It fills the database through this server's own connection, so that the same steps work for every kind of database.
- name: Install ssod, and write its configuration with the address of the database
  ansible.builtin.include_role:
    name: holdfast.sso.server
    tasks_from: "{{ _sso_server_step }}"
  loop: [install, configure]
  loop_control:
    loop_var: _sso_server_step

- name: Fill the SSO database, unless an interrupted run has done that
  when: _sso_restore.note is falsy
  block:
    - name: Make the directories for the dump and for replaced data
      ansible.builtin.file:
        path: "{{ item }}"
        state: directory
        owner: "{{ _sso_user }}"
        mode: "0700"
      loop: "{{ [_sso_restore_staging] + ([_sso_replaced_on_host] if sso_replace_database | bool else []) }}"
      changed_when: false

    - name: Copy the dump and the ledgers to this host
      ansible.builtin.copy:
        src: "{{ _sso_restore_dir ~ '/database.sqlite' if item == 'database.sqlite' else omit }}"
        content: "{{ _sso_ledgers if item == 'ledger.json' else omit }}"
        dest: "{{ _sso_restore_staging }}/{{ item }}"
        owner: "{{ _sso_user }}"
        mode: "0600"
      loop: [database.sqlite, ledger.json]
      changed_when: false
      diff: false

    # With this note, the next run recognizes the restored database. The last step removes it.
    - name: Record what is restored
      ansible.builtin.copy:
        content: "{{ _sso_new_note | to_json }}\n"
        dest: "{{ _sso_restore_note }}"
        owner: root
        group: root
        mode: "0600"
      diff: false

    - name: Stop ssod, which may still have the lost SQLite file open
      ansible.builtin.systemd_service:
        name: ssod.service
        state: stopped
      when: sso_database_engine == 'sqlite'

    - name: Fill the SSO database, in one transaction
      ansible.builtin.command:
        argv: >-
          {{ ['/usr/sbin/runuser', '-u', _sso_user, '--', 'sh', '-c', 'umask 077; exec "$@"', 'sh', _sso_install.home ~ '/bin/ssoctl', 'database', 'restore',
              _sso_restore_staging ~ '/database.sqlite', '--ledger', _sso_restore_staging ~ '/ledger.json',
              '--config', _sso_config if _sso_install.is_current else _sso_config ~ '.next']
             + (['--replace', _sso_replaced_on_host ~ now(utc=true, fmt='/%Y%m%dT%H%M%SZ.sqlite')] if sso_replace_database | bool else [])
             + (['--as-master'] if _sso_restore.is_master else []) }}
        chdir: /
        expand_argument_vars: false
      changed_when: true

- name: Remove the dump from this host
  ansible.builtin.file:
    path: "{{ _sso_restore_staging }}"
    state: absent
  changed_when: false

- name: Let ssod use the restored database
  ansible.builtin.include_role:
    name: holdfast.sso.server
    tasks_from: use_restored_database
  vars:
    _sso_min_epoch: "{{ _sso_restored.min_epoch }}"

- name: Wait until ssod reaches the restored database
  holdfast.sso.server_info:
    caller: "{{ sso_operator }}"
  register: __sso_filled
  until: __sso_filled.environment.id | default('') == _sso_restored.environment_id
  retries: 30
  delay: 1

- name: Restore the master secrets that this server lacks
  ansible.builtin.include_role:
    name: holdfast.sso.master
    tasks_from: restore
  loop: "{{ '_recovery.restore_plan.choose_backups' | holdfast.sso._decide(backups=_sso_backups, needed=_sso_needed, held=__sso_filled.server.held_key_ids) }}"
  loop_control:
    loop_var: _sso_backup
    label: "{{ _sso_backup.path }}"
  vars:
    # The servers may have seen a rotation since. Then a backup on the control node has its secret.
    _sso_needed: "{{ _sso_restored.key_ids + _sso_restore.environments[_sso_restored.environment_id].key_ids }}"
    _sso_backups: "{{ ([_sso_restored.backup] if _sso_restored.backup.path is file else []) + _sso_secret_backups | reverse | list }}"
    sso_restore_host: "{{ inventory_hostname }}"
    sso_restore_file: "{{ _sso_backup.path }}"
    sso_restore_protection: "{{ _sso_backup.protection }}"
