---
- name: Ask every server for its state
  ansible.builtin.import_tasks: gather_state.yml

- name: Choose the backup
  ansible.builtin.import_tasks: restore/choose_backup.yml
  vars:
    _sso_wanted_key_id: "{{ _sso_restore_environment.current_key_id | default('') }}"

- name: Refuse a restore that cannot work, and list every reason
  holdfast.sso.refuse:
    heading: the restore was refused, and nothing was changed
    reasons:
      - >-
        {{ 'sso_restore_host is ' ~ sso_restore_host | default('not set') ~ ': name a server of group sso_servers with -e sso_restore_host=HOST'
           if _sso_host not in groups['sso_servers'] else '' }}
      - >-
        {{ 'ssod does not answer on ' ~ _sso_host ~ ': start it there (systemctl status ssod)'
           if _sso_host in groups['sso_servers'] and _sso_host not in _sso_answering else '' }}
      - >-
        {{ _sso_host ~ ' cannot reach the SSO database, which decides whether a backup fits ('
           ~ hostvars[_sso_host].__sso_info.database.detail | default('no detail', true) ~ '): bring it back first'
           if _sso_host in _sso_answering and not _sso_restore_environment else '' }}
      - >-
        {{ 'there is no backup of ' ~ _sso_restore_environment.current_key_id | default('the current key id') ~ ' in ' ~ _sso_backup_dir
           ~ ': name a file with -e sso_restore_file=FILE' if _sso_restore_environment and _sso_restore_file is not file else '' }}
      - "{{ _sso_credentials_next if _sso_restore_environment and _sso_credentials_missing else '' }}"
  vars:
    _sso_host: "{{ sso_restore_host | default('', true) }}"
  run_once: true

- name: Restore the master secret
  ansible.builtin.import_tasks: restore/on_host.yml
  vars:
    _sso_restore_to: "{{ sso_restore_host }}"
