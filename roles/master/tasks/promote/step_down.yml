---
# A slow old master gets no more time than a dead one. That is safe, because the new epoch overrules it.
- name: Step down the old master
  holdfast.sso.master_server:
    state: inactive
    caller: "{{ hostvars[_sso_promotion.old_master].sso_operator | default(sso_operator) }}"
  become: true
  delegate_to: "{{ _sso_promotion.old_master or _sso_candidate }}"  # Ansible reports an empty name even if it skips the task
  run_once: true
  register: __sso_stepped_down
  timeout: 5
  ignore_unreachable: true  # if the old master cannot step down, the new epoch overrules it
  ignore_errors: true  # if it refuses, the new epoch overrules it too; the report shows what happened
  when: _sso_promotion.old_master_acts
  vars:
    _sso_host_is: optional

- name: Record the time of stepping down
  ansible.builtin.import_tasks: record_step.yml
  vars:
    _sso_step: "stepped down {{ _sso_promotion.old_master or 'nobody' }}"
    _sso_step_result: >-
      {{ 'there was no master' if not _sso_promotion.old_master
         else 'it does not act; the new epoch overrules it' if not _sso_promotion.old_master_acts
         else 'would be done' if ansible_check_mode
         else 'done' if __sso_stepped_down.master is defined
         else 'no answer in time; the new epoch overrules it' if __sso_stepped_down.problem is undefined
         else 'it refused; the new epoch overrules it' }}
