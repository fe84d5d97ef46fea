---
- name: Ask every server for its state
  ansible.builtin.import_tasks: gather_state.yml

- name: Find the master
  ansible.builtin.import_tasks: ensure_master.yml
  vars:
    _sso_purpose: passphrase

# The file admin.key.new can have only one new key at a time.
- name: Complete an interrupted change first
  ansible.builtin.include_tasks: backup/protection.yml
  when: __sso_master_plan.changes_state

- name: Make a new admin key, with a new passphrase
  holdfast.sso._replace_passphrase:
  run_once: true

- name: Store the state under the new key on every server, and then replace admin.key
  ansible.builtin.import_role:
    name: holdfast.sso.pki
    tasks_from: store
    public: false

- name: Bring the hosts to the new passphrase
  ansible.builtin.include_tasks: backup/new_passphrase.yml
  when: not ansible_check_mode
