---
- name: Ask every server for its state
  ansible.builtin.import_tasks: gather_state.yml

- name: Find the master
  ansible.builtin.import_tasks: ensure_master.yml
  vars:
    _sso_purpose: passphrase

# The folder has the hosts' passphrase, but not their backup, for example after an interrupted run. With a new passphrase, it would seem old.
- name: Get the backup that the present passphrase opens
  ansible.builtin.include_tasks: backup/make.yml
  when: __sso_master_plan.lacks_newest_backup

# From here on, the folder is ahead of the hosts. If this run stops, other playbooks refuse the new passphrase until it has run again.
- name: Keep the old passphrase, and write the new one
  holdfast.sso._replace_passphrase:
    path: "{{ _sso_backup_passphrase_file }}"
    source: "{{ sso_new_passphrase_file | default('', true) | holdfast.sso.full_path or omit }}"
    encrypted_like: "{{ _sso_ca_key_file }}"
    history: "{{ __sso_master_plan.history }}"
    may_be_retired: "{{ 'passphrase' in sso_backup_reuse_retired | holdfast.sso.as_list }}"
  run_once: true

- name: Bring the hosts to the new passphrase
  ansible.builtin.include_tasks: backup/new_passphrase.yml
  when: not ansible_check_mode
