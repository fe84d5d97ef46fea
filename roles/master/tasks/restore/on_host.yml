---
- name: Restore the master secret
  delegate_to: "{{ _sso_restore_to }}"
  run_once: true
  vars:
    _sso_restore_operator: "{{ hostvars[_sso_restore_to].sso_operator | default(sso_operator) }}"
    _sso_kind: "{{ _sso_chosen_backup.openers.kind }}"
    _sso_credentials_on_host: "{{ [_sso_credential_on_host ~ '-'] | product(range(_sso_chosen_backup.openers.files | length)) | map('join') | list }}"
  block:
    - name: Copy the backup, and what opens it, to the host, into memory
      holdfast.sso.secret_copy:
        src: "{{ item.0 }}"
        dest: "{{ item.1 }}"
        owner: "{{ _sso_restore_operator }}"
      loop: "{{ [[_sso_chosen_backup.file, _sso_backup_on_host_for_restore]] + _sso_chosen_backup.openers.files | zip(_sso_credentials_on_host) | list }}"
      loop_control:
        label: "{{ item.1 }}"
      vars:
        ansible_remote_tmp: "{{ _sso_memory }}"
      changed_when: false
      # In check mode, ssod tests the backup too.
      check_mode: false

    - name: Restore the master secret, after a check that the database needs this one
      holdfast.sso.master_secret_restore:
        path: "{{ _sso_backup_on_host_for_restore }}"
        passphrase_file: "{{ _sso_credentials_on_host | first if _sso_kind == 'passphrase' else omit }}"
        identity_file: "{{ _sso_credentials_on_host | first if _sso_kind == 'identity' else omit }}"
        share_files: "{{ _sso_credentials_on_host if _sso_kind == 'share' else omit }}"
        caller: "{{ _sso_restore_operator }}"
      become: true
      register: __sso_restored
  always:
    - name: Remove all of it from the host
      ansible.builtin.file:
        path: "{{ item }}"
        state: absent
      loop: "{{ [_sso_credentials_on_host, _sso_backup_on_host_for_restore] | flatten }}"
      changed_when: false
      check_mode: false
