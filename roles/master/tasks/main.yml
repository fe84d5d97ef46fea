---
- name: Refuse a play whose hosts do not run together
  holdfast.sso._require_lockstep:
    allow_serial: true
  run_once: true

# plan.yml decides which of these steps have work.
- name: Find the master. In a new environment, make it and the master secret
  ansible.builtin.import_tasks: find_master.yml
  vars:
    _sso_purpose: site

- name: Back up the master secret if it has no verified backup. Otherwise, check the copies of the backup and of the key for snapshots
  vars:
    _sso_contents:
      make: "{{ __sso_master_plan.needs_backup }}"
      history: "{{ not __sso_master_plan.needs_backup and __sso_master_plan.history_takers is truthy }}"
      copies: "{{ not __sso_master_plan.needs_backup and __sso_master_plan.is_available and _sso_has_copies }}"
  ansible.builtin.include_tasks: "backup/{{ _sso_backup_step }}.yml"
  loop: "{{ _sso_contents | dict2items | selectattr('value') | map(attribute='key') }}"
  loop_control:
    loop_var: _sso_backup_step

- name: Check that every server has the master secret
  ansible.builtin.import_tasks: distribute.yml
  when: __sso_master_plan.is_available
