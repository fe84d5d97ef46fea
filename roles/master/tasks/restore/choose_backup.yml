---
- name: Record which backup will be restored
  ansible.builtin.set_fact:
    _sso_chosen_backup: >-
      {{ '_master.restore.choose_backup' | holdfast.sso._decide(
           key_id=_sso_wanted_key_id, directory=_sso_backup_dir, file=sso_restore_file | default('', true) | holdfast.sso.full_path,
           protection=sso_restore_protection | default('', true), passphrase_file=sso_backup_passphrase_file,
           share_files=sso_backup_share_files | holdfast.sso.as_list, identity_file=sso_backup_identity_file | default('', true)) }}
    # Promotions take no lock, so two of them may copy their files to one host.
    _sso_restore_id: "{{ 1000000000 | random }}"
  run_once: true
