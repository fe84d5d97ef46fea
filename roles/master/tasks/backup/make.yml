---
- name: Make shares for opening backups, if these holders have none
  ansible.builtin.include_tasks: backup/shares.yml
  when: __sso_master_plan.needs_shares and _sso_new_shares is undefined

- name: Record who opens the backup, if that changes
  ansible.builtin.include_tasks: backup/protection.yml
  when: __sso_master_plan.changes_state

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
      holdfast.sso._passphrase:
        dest: "{{ _sso_credential_on_host }}"
        owner: "{{ _sso_master_operator }}"
      when: not _sso_backup_recipients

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

- name: Read the backup, and compare it with the verified one
  holdfast.sso._backup_fetch:
    backup: "{{ __sso_backup.backup }}"
    prefix: "{{ _sso_environment_in_file }}"
  become: true
  delegate_to: "{{ _sso_current_master }}"
  run_once: true
  register: __sso_fetched

- name: Check the copies of the backup and of the key for snapshots
  ansible.builtin.include_tasks: backup/copies.yml
  vars:
    _sso_kept_backup: "{{ __sso_fetched.path }}"
    _sso_is_making_backup: true
  when: _sso_has_copies
