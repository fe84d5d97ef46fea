---
- name: Refuse a play whose hosts do not run together
  holdfast.sso._require_lockstep:
  run_once: true

- name: Ask every server for its state
  ansible.builtin.import_tasks: gather_state.yml
  vars:
    _sso_asked_server_is: "{{ 'needed' if inventory_hostname == sso_restore_host | default('') else 'optional' }}"

- name: Choose the backup
  ansible.builtin.set_fact:
    _sso_chosen_backup: >-
      {{ '_master.restore.choose_backup' | holdfast.sso._decide(
           key_id=_sso_infos[sso_restore_host].environment.current_key_id | default('', true), directory=_sso_backup_dir,
           file=sso_restore_file | default('', true) | holdfast.sso.full_path,
           protection=sso_restore_protection | default('', true), passphrase_file=sso_backup_passphrase_file,
           share_files=sso_backup_share_files | holdfast.sso.as_list, identity_file=sso_backup_identity_file | default('', true)) }}
  run_once: true

- name: Refuse a restore that cannot work, and list every reason
  holdfast.sso._refuse:
    heading: the restore was refused, and nothing was changed
    reasons: >-
      {{ '_master.restore.restore_errors' | holdfast.sso._decide(
           host=sso_restore_host | default('', true), servers=groups['sso_servers'], infos=_sso_infos, backup=_sso_chosen_backup, directory=_sso_backup_dir) }}
  run_once: true

- name: Restore the master secret
  holdfast.sso._restore:
    backup: "{{ _sso_chosen_backup }}"
  become: true
  delegate_to: "{{ sso_restore_host }}"
  run_once: true
  register: __sso_restored

- name: Name the secrets that stay pruned
  holdfast.sso._report:
    msg: >-
      the restore leaves out these secrets of the backup, because they are pruned: {{ __sso_restored.restored.left_out_key_ids | join(', ') }}.
      To undo a prune, see docs/operations/rotation.md
  run_once: true
  when: __sso_restored.restored.left_out_key_ids | default([]) is truthy
