---
- name: Set one time limit for all hosts
  ansible.builtin.set_fact:
    _sso_password_deadline: "{{ now().timestamp() + _sso_password_delivery_seconds }}"

- name: Wait for the files and their units, for up to {{ _sso_password_delivery_seconds ~ ' s' }}
  ansible.builtin.command:
    argv: [/opt/ssod/current/bin/ssoctl, deliver, status, --json]
  become: true
  delegate_to: "{{ _sso_password_host }}"
  loop: "{{ _sso_password_hosts }}"
  loop_control:
    loop_var: _sso_password_host
  register: __sso_password_delivered
  until: >-
    now().timestamp() > _sso_password_deadline
    or '_store.password.has_delivered' | holdfast.sso._decide(result=__sso_password_delivered, entry=sso_entry, version=__sso_password_step.version)
  retries: "{{ _sso_password_delivery_seconds }}"
  delay: 3
  changed_when: false
  failed_when: false  # the next task reports it
  ignore_unreachable: true
  ignore_errors: true  # otherwise a dead host would end the play

- name: Fail if a host is locked out
  holdfast.sso._refuse:
    heading: "the target and Holdfast have the new value of {{ sso_entry }}, but these hosts do not work with it"
    reasons: "{{ _sso_password_verdict.errors }}"
    warnings: "{{ _sso_password_verdict.warnings }}"
  vars:
    _sso_password_verdict: >-
      {{ '_store.password.judge_deliveries' | holdfast.sso._decide(
             results=__sso_password_delivered.results, entry=sso_entry, version=__sso_password_step.version) }}
