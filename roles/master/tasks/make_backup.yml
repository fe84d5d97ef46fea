---
- name: Make a passphrase for backups, if there is none
  ansible.builtin.import_tasks: passphrase.yml
  when: not _sso_backup_recipients

- name: Make shares for opening backups, if these holders have none
  ansible.builtin.include_tasks: shares.yml
  when: _sso_backup_shares is truthy and not _sso_escrows

- name: Back up the master secret
  delegate_to: "{{ _sso_current_master }}"
  run_once: true
  block:
    - name: Make the directory for backups on the master
      ansible.builtin.file:
        path: "{{ sso_backup_host_dir }}"
        state: directory
        owner: "{{ _sso_master_operator }}"
        group: root
        mode: "0700"

    - name: Copy the passphrase to the master, into memory
      holdfast.sso.secret_copy:
        src: "{{ _sso_backup_passphrase_file }}"
        dest: "{{ _sso_credential_on_host }}"
        owner: "{{ _sso_master_operator }}"
      vars:
        ansible_remote_tmp: "{{ _sso_memory }}"
      when: not _sso_backup_recipients and _sso_backup_passphrase_file is file
      # The end of this block removes the copy, so the host does not change.
      changed_when: false

    - name: Make a backup, read it back, open it and compare its key ids
      holdfast.sso.master_secret_backup:
        path: "{{ _sso_backup_on_host }}"
        passphrase_file: "{{ _sso_credential_on_host if not _sso_backup_recipients else omit }}"
        recipients: "{{ _sso_backup_recipients or omit }}"
        reminder: "{{ sso_backup_reminder }}"
        place: "{{ _sso_backup_places | join('; ') }}"
        caller: "{{ _sso_master_operator }}"
      become: true
      register: __sso_backup

    - name: Make a key for snapshots with the same passphrase or recipients
      holdfast.sso.snapshot_key:
        backup: "{{ __sso_backup.backup.sha256 or '' }}"
        passphrase_file: "{{ _sso_credential_on_host if not _sso_backup_recipients else omit }}"
        recipients: "{{ _sso_backup_recipients or omit }}"
        wanted: "{{ _sso_predicted_snapshots if _sso_predicted_snapshots is boolean else omit }}"
      become: true
      register: __sso_made_snapshot_key
  always:
    - name: Remove the passphrase from the master
      ansible.builtin.file:
        path: "{{ _sso_credential_on_host }}"
        state: absent
      changed_when: false

- name: Copy the backup to the control node
  when: not ansible_check_mode
  run_once: true
  block:
    - name: Make the directory for backups on the control node
      ansible.builtin.file:
        path: "{{ _sso_backup_dir }}"
        state: directory
        # An existing directory, for example from version control, keeps its mode.
        mode: "{{ omit if _sso_backup_dir is directory else '0700' }}"
      delegate_to: localhost
      vars: &control_node
        ansible_connection: local
        ansible_python_interpreter: "{{ ansible_playbook_python }}"
        ansible_become: false

    - name: Fetch the backup and its description
      ansible.builtin.fetch:
        src: "{{ item }}"
        dest: "{{ _sso_backup_fetched }}{{ item | regex_replace('^.*\\.age', '') }}"
        flat: true
      delegate_to: "{{ _sso_current_master }}"
      vars: &fetched
        _sso_backup_fetched: >-
          {{ _sso_backup_dir }}/{{ _sso_environment_in_file }}-{{ __sso_backup.backup.current_key_id[:8] }}-{{ __sso_backup.backup.sha256[:8] }}.age
      loop: ["{{ __sso_backup.backup.path }}", "{{ __sso_backup.backup.about_path }}"]

    - name: Read the fetched backup's checksum
      ansible.builtin.stat:
        path: "{{ _sso_backup_fetched }}"
        checksum_algorithm: sha256
      delegate_to: localhost
      vars:
        <<: [*control_node, *fetched]
      register: __sso_fetched

    - name: Refuse a copy that is not the verified backup
      ansible.builtin.assert:
        that: __sso_fetched.stat.checksum == __sso_backup.backup.sha256
        fail_msg: >-
          {{ __sso_fetched.stat.path }} has SHA-256 {{ __sso_fetched.stat.checksum }}; the backup that was verified on
          {{ _sso_current_master }} has {{ __sso_backup.backup.sha256 }}: run this again. If it happens again, check the disks
        quiet: true

- name: Give the standbys the key for snapshots
  ansible.builtin.import_tasks: snapshot_key.yml
  ignore_errors: true  # noqa: ignore-errors  a standby must not stop a backup or a rotation. The next site.yml fails if it still lacks the key

- name: Check that the copies of the backup are in their places
  ansible.builtin.include_tasks: copies.yml
  vars:
    _sso_wanted_key_id: "{{ __sso_backup.backup.current_key_id }}"
    _sso_counted_sha256: "{{ __sso_backup.backup.sha256 }}"
