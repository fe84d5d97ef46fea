---
# Opens _sso_chosen_backup on the host _sso_restore_to. vars/main.yml lists its other arguments, with their defaults.
- name: Restore the master secret
  delegate_to: "{{ _sso_restore_to }}"
  run_once: true
  vars:
    _sso_restore_operator: "{{ hostvars[_sso_restore_to].sso_operator | default(sso_operator) }}"
    _sso_kind: "{{ _sso_chosen_backup.openers.kind }}"
    _sso_credentials_on_host: >-
      {{ [_sso_credential_on_host ~ '-' ~ _sso_restore_id ~ '-'] | product(range(_sso_chosen_backup.openers.files | length)) | map('join') | list }}
  block:
    - name: Copy the backup, and what opens it, to the host, into memory
      holdfast.sso.secret_copy:
        src: "{{ item.0 }}"
        dest: "{{ item.1 }}"
        owner: "{{ _sso_restore_operator }}"
        lifetime: "{{ _sso_secret_lifetime }}"
      loop: "{{ [[_sso_chosen_backup.file, _sso_backup_on_host_for_restore]] + _sso_chosen_backup.openers.files | zip(_sso_credentials_on_host) | list }}"
      loop_control:
        label: "{{ item.1 }}"
      changed_when: false
      # In check mode, ssod tests the backup too.
      check_mode: false

    - name: Compare the backup with the database and with the server's memory
      holdfast.sso._backup_check: &backup
        path: "{{ _sso_backup_on_host_for_restore }}"
        passphrase_file: "{{ _sso_credentials_on_host | first if _sso_kind == 'passphrase' else omit }}"
        identity_file: "{{ _sso_credentials_on_host | first if _sso_kind == 'identity' else omit }}"
        share_files: "{{ _sso_credentials_on_host if _sso_kind == 'share' else omit }}"
        caller: "{{ _sso_restore_operator }}"
      become: true
      register: __sso_compared
      failed_when: false  # a later task reports it, with the names of the files on the control node
      when: _sso_only_checks_backup

    - name: Restore the master secret, after a check that the database needs this one
      holdfast.sso.master_secret_restore: *backup
      become: true
      register: __sso_restored
      failed_when: false  # as above
      when: not _sso_only_checks_backup

    - name: Check whether there is a newer backup than this control node knows
      holdfast.sso.master_secret_info:
        caller: "{{ _sso_restore_operator }}"
      become: true
      register: __sso_recorded
      failed_when: false  # ssod warns of an old key too
      when: _sso_makes_snapshot_key

    # Without the key, only snapshots fail. The report of the promotion says so.
    - name: Make a key for snapshots
      holdfast.sso.snapshot_key:
        backup: "{{ _sso_key_source.sha256 }}"
        passphrase_file: "{{ _sso_credentials_on_host | first if not _sso_key_source.recipients else omit }}"
        recipients: "{{ _sso_key_source.recipients or omit }}"
      vars:
        _sso_key_source: >-
          {{ '_master.restore.snapshot_key_source' | holdfast.sso._decide(
               backup=_sso_chosen_backup, recipients=sso_backup_recipients | holdfast.sso.as_list, shares=_sso_backup_shares, directory=_sso_backup_dir,
               recorded=__sso_recorded.secret.backup | default(none)) }}
      become: true
      ignore_errors: true  # noqa: ignore-errors
      when: _sso_makes_snapshot_key and __sso_restored.restored is defined and _sso_key_source is truthy
  always:
    - name: Remove all of it from the host
      ansible.builtin.file:
        path: "{{ item }}"
        state: absent
      loop: "{{ [_sso_credentials_on_host, _sso_backup_on_host_for_restore] | flatten }}"
      changed_when: false
      check_mode: false

- name: Refuse a backup that does not open, or does not fit
  holdfast.sso.refuse:
    heading: "{{ 'the promotion was refused, and nothing was changed' if _sso_only_checks_backup else 'the backup was not restored on ' ~ _sso_restore_to }}"
    reasons: >-
      {{ '_master.restore.backup_errors' | holdfast.sso._decide(
           result=__sso_compared if _sso_only_checks_backup else __sso_restored, backup=_sso_chosen_backup) }}
  run_once: true
  when: not _sso_is_restore_optional
