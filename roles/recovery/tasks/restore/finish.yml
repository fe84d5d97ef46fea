---
# Runs on all servers, after each has the address of the database. The last play shows the outcome.
- name: Find the master, which may have moved during the restarts
  holdfast.sso._recovered_environment:
    step: find_master
  delegate_to: "{{ _sso_restore.server }}"
  run_once: true
  register: {_sso_restored_master: _task.result.master | default('')}

# A server that did not know the new master could not give it its ledger before.
- name: Repair the database with the ledgers of all servers
  ansible.builtin.import_tasks: restore/repair.yml

# The restored record may name a file that was lost with its host.
- name: Make sure that the master has a verified backup of the master secret
  ansible.builtin.include_role:
    name: holdfast.sso.master
    tasks_from: backup

- name: Check that every server works
  ansible.builtin.import_tasks: verify.yml

- name: Keep the replaced data on the control node, and record that the restore is complete
  holdfast.sso._restore_database:
    step: finish
    verdict: "{{ __sso_verdict }}"
    report: "{{ lookup('ansible.builtin.template', 'restore.txt.j2') }}"
  delegate_to: "{{ _sso_restore.server }}"
  run_once: true
  register: __sso_outcome
