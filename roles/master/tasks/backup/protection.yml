---
- name: Record who opens the backups
  holdfast.sso._protection:
    plan: "{{ __sso_master_plan }}"
    escrow: "{{ _sso_new_shares | default(omit) }}"
  run_once: true

- name: Store it on the servers
  ansible.builtin.import_role:
    name: holdfast.sso.pki
    tasks_from: store
    public: false
