---
# A new passphrase does not open the existing backups.
- name: Refuse to replace a lost passphrase without being asked
  ansible.builtin.assert:
    that: >-
      _sso_backup_passphrase_file is file or sso_backup_new_passphrase | bool
      or (__sso_secret.secret.backup | default({}, true)).protection | default('') != 'passphrase'
    fail_msg: >-
      environment {{ sso_environment }} has a backup with a passphrase ({{ (__sso_secret.secret.backup | default({}, true)).place | default('') }}),
      and the file with that passphrase, {{ _sso_backup_passphrase_file }}, is not on this control node: put it back (or name it in
      sso_backup_passphrase_file). If it is lost, make a new one, and a new backup with it: backup_secret.yml -e sso_backup_new_passphrase=true
    quiet: true
  run_once: true

- name: Make a passphrase for backups
  holdfast.sso.passphrase:
    path: "{{ _sso_backup_passphrase_file }}"
    encrypted_like: "{{ sso_pki_dir | default(sso_control_dir ~ '/pki') | holdfast.sso.full_path }}/ca.key"
  run_once: true
  register: __sso_passphrase

- name: Announce the new passphrase
  ansible.builtin.debug:
    msg: >-
      A PASSPHRASE FOR BACKUPS WAS MADE: {{ _sso_backup_passphrase_file }} on this control node. Put a copy into your password manager or safe,
      apart from the backups{{ '. To read it: ansible-vault view ' ~ _sso_backup_passphrase_file if __sso_passphrase.encrypted else '' }}
  run_once: true
  # This is not a handler, because people must read it even if the run fails later. And only site.yml ends with a summary.
  when: __sso_passphrase is changed # noqa: no-handler
