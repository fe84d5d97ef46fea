---
- name: Refuse a play whose hosts do not run together
  holdfast.sso._require_lockstep:
  run_once: true

- name: Ask every server for its state
  ansible.builtin.import_tasks: gather_state.yml
  vars:
    _sso_asked_server_is: "{{ 'needed' if inventory_hostname == sso_restore_host | default('') else 'optional' }}"

- name: Choose the backup
  ansible.builtin.import_tasks: restore/choose_backup.yml
  vars:
    _sso_wanted_key_id: "{{ _sso_infos[sso_restore_host].environment.current_key_id | default('', true) }}"

- name: Refuse a restore that cannot work, and list every reason
  holdfast.sso.refuse:
    heading: the restore was refused, and nothing was changed
    reasons: >-
      {{ '_master.restore.restore_errors' | holdfast.sso._decide(
           host=sso_restore_host | default('', true), servers=groups['sso_servers'], infos=_sso_infos, backup=_sso_chosen_backup, directory=_sso_backup_dir) }}
  run_once: true

- name: Restore the master secret
  ansible.builtin.import_tasks: restore/on_host.yml
  vars:
    _sso_restore_to: "{{ sso_restore_host }}"

- name: Name the secrets that stay pruned
  holdfast.sso._report:
    msg: >-
      the restore leaves out these secrets of the backup, because they are pruned: {{ __sso_restored.restored.left_out_key_ids | join(', ') }}.
      To undo a prune, see docs/operations/rotation.md
  run_once: true
  when: __sso_restored.restored.left_out_key_ids | default([]) is truthy
