---
# Runs on all hosts. One of them proves the dump, and converts it to SQLite. A dump of PostgreSQL needs a host with PostgreSQL for that.
- name: Check the type of the dump
  ansible.builtin.import_tasks: recover/read_dump.yml

- name: Open the dump
  vars:
    _sso_proved_engine: "{{ __sso_dump_kind.stdout | split | first | default('') }}"
    _sso_proved_dump: "{{ _sso_restore_dump }}"
    _sso_secret_beside: "{{ _sso_restore_dump | dirname }}/secret.age"
    _sso_proved_secret: >-
      {{ sso_recover_secret | default('', true) | holdfast.sso.full_path
         or (_sso_secret_beside if _sso_secret_beside is file else (_sso_secret_backups | last | default({})).path | default('')) }}
    _sso_proving_host: >-
      {{ sso_drill_host | default('', true)
         or ((groups['sso_database'] | default([]) | intersect(ansible_play_hosts) | sort if _sso_proved_engine == 'postgresql' else [])
             + [_sso_restore.server]) | first }}
  block:
    - name: Refuse files that cannot be opened
      holdfast.sso._refuse:
        heading: the restore was refused, and nothing was changed
        reasons:
          - "{{ '' if _sso_proved_engine else _sso_restore_dump ~ ' is neither a dump of PostgreSQL (pg_dump --format=custom) nor an SQLite database' }}"
          - "{{ '' if _sso_proved_secret is file else 'there is no backup of the master secret: name one with -e sso_recover_secret=FILE' }}"
          - "{{ '' if _sso_proving_host in ansible_play_hosts else 'sso_drill_host must be a host of this environment that answers' }}"
          - "{{ _sso_opener.error }}"
      run_once: true

    - name: Install PostgreSQL, which reads its dumps
      ansible.builtin.include_role:
        name: holdfast.sso.database
        tasks_from: install
      when: inventory_hostname == _sso_proving_host and _sso_proved_engine == 'postgresql' and 'sso_database' in group_names and not ansible_check_mode

    - name: Open the dump in a scratch place
      ansible.builtin.include_tasks: proof/dump.yml
      when: inventory_hostname == _sso_proving_host

    - name: Refuse a dump that does not open
      holdfast.sso._refuse:
        heading: the restore was refused, and the SSO database was not changed
        reasons: "{{ hostvars[_sso_proving_host]._sso_proof.refused | default('') | regex_replace('^(ssoctl: )+', _sso_restore_dump ~ ' is refused: ') }}"
      run_once: true

    - name: Record what is restored
      ansible.builtin.import_tasks: restore/note.yml
      vars:
        _sso_opened: "{{ hostvars[_sso_proving_host] }}"
        _sso_origin:
          source: "the dump {{ _sso_restore_dump }}"
          taken_at: "{{ _sso_opened._sso_proof.proof.content.last_change_at }}"
          warnings: []
          secret: "{{ _sso_proved_secret }}"
