---
- name: Make a passphrase for backups, if there is none
  holdfast.sso._passphrase:
    path: "{{ _sso_backup_passphrase_file }}"
    encrypted_like: "{{ _sso_ca_key_file }}"
  run_once: true
  when: not _sso_backup_recipients

- name: Make shares for opening backups, if these holders have none
  ansible.builtin.include_tasks: backup/shares.yml
  when: __sso_master_plan.needs_shares and _sso_new_shares is undefined

- name: Back up the master secret
  delegate_to: "{{ _sso_current_master }}"
  run_once: true
  block:
    - name: Make the directory for backups on the master
      ansible.builtin.file:
        path: "{{ sso_backup_host_dir }}"
        state: directory
        owner: "{{ _sso_master_operator }}"
        # ssod reads the backup, so that its status can say when the file is gone. New files inherit the group.
        group: ssod
        mode: "2710"

    - name: Copy the passphrase to the master, into memory
      holdfast.sso._secret_copy:
        src: "{{ _sso_backup_passphrase_file }}"
        dest: "{{ _sso_credential_on_host }}"
        lifetime: "{{ _sso_secret_lifetime }}"
        owner: "{{ _sso_master_operator }}"
      when: not _sso_backup_recipients and _sso_backup_passphrase_file is file
      # The end of this block removes the copy, so the host does not change.
      changed_when: false

    - name: Make a backup, read it back, open it and compare its key ids
      holdfast.sso.master_secret_backup:
        path: "{{ _sso_backup_on_host }}"
        passphrase_file: "{{ _sso_credential_on_host if not _sso_backup_recipients else omit }}"
        recipients: "{{ _sso_backup_recipients or omit }}"
        reminder: "{{ sso_backup_reminder }}"
        # The places of the backup that the environment relies on.
        place: >-
          {{ ([_sso_current_master ~ ':' ~ _sso_backup_on_host, _sso_backup_dir ~ ' on the control node']
              + _sso_backup_copies | map(attribute='host', default='the control node') | zip(_sso_backup_copies | map(attribute='directory'))
                | map('join', ':') | list) | join('; ') }}
        primary: true
        mode: "0640"
        group: "{{ 'ssod' if _sso_master_operator == 'root' else omit }}"
        caller: "{{ _sso_master_operator }}"
      become: true
      register: __sso_backup

    - name: Make a key for snapshots with the same passphrase or recipients
      holdfast.sso.snapshot_key:
        backup: "{{ __sso_backup.backup.sha256 or '' }}"
        passphrase_file: "{{ _sso_credential_on_host if not _sso_backup_recipients else omit }}"
        recipients: "{{ _sso_backup_recipients or omit }}"
        wanted: "{{ _sso_predicted_snapshots }}"
      become: true
      register: __sso_made_snapshot_key
  always:
    - name: Remove the passphrase from the master
      ansible.builtin.file:
        path: "{{ _sso_credential_on_host }}"
        state: absent
      changed_when: false

- name: Copy the backup to the control node, and compare it with the verified one
  holdfast.sso._backup_fetch:
    backup: "{{ __sso_backup.backup }}"
    directory: "{{ _sso_backup_dir }}"
    prefix: "{{ _sso_environment_in_file }}"
    history: "{{ __sso_master_plan.history }}"
    is_new_period: "{{ __sso_master_plan.is_new_period }}"
  become: true
  delegate_to: "{{ _sso_current_master }}"
  run_once: true
  register: __sso_fetched

- name: Record the backup in the history of the backups
  ansible.builtin.import_tasks: history.yml
  vars:
    _sso_history: "{{ __sso_fetched.history }}"
    _sso_history_takers: "{{ __sso_master_plan.history_keepers if _sso_history != __sso_master_plan.history else __sso_master_plan.history_takers }}"
  when: __sso_master_plan.history != ''  # in check mode, a new environment has none

- name: Check the copies of the backup and of the key for snapshots
  ansible.builtin.include_tasks: backup/copies.yml
  vars:
    _sso_kept_backup: "{{ __sso_fetched.path }}"
    _sso_is_making_backup: true
  when: _sso_has_copies
