---
# Runs on all servers. The last play shows the outcome.
- name: Check that every server works
  ansible.builtin.import_tasks: verify.yml

- name: Record that the recovery is complete
  holdfast.sso._recover:
    step: finish
    verdict: "{{ __sso_verdict }}"
    master: "{{ _sso_restored_master }}"
    rights: "{{ __sso_activated.rights }}"
  delegate_to: "{{ _sso_recovery.database_host }}"
  run_once: true
  register: __sso_outcome
