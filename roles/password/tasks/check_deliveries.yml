---
- name: Ask each host whether the pending value fits into its deliveries
  ansible.builtin.command:
    argv: [/opt/ssod/current/bin/ssoctl, deliver, check, --pending, "{{ sso_entry }}"]
  become: true
  delegate_to: "{{ _sso_password_host }}"
  loop: "{{ _sso_password_hosts }}"
  loop_control:
    loop_var: _sso_password_host
  register: __sso_password_fit
  changed_when: false
  failed_when: false  # the next task reports it
  ignore_unreachable: true
  ignore_errors: true  # otherwise a dead host would end the play

- name: Read the state of their deliveries
  ansible.builtin.command:
    argv: [/opt/ssod/current/bin/ssoctl, deliver, status, --json]
  become: true
  delegate_to: "{{ _sso_password_host }}"
  loop: "{{ __sso_password_fit.results | selectattr('rc', 'defined') | selectattr('rc', 'eq', 0) | map(attribute='_sso_password_host') }}"
  loop_control:
    loop_var: _sso_password_host
  register: __sso_password_before
  changed_when: false
  failed_when: false  # the next task reports it
  ignore_unreachable: true
  ignore_errors: true  # otherwise a dead host would end the play

- name: Refuse a value that would lock a host out
  holdfast.sso._refuse:
    heading: "this run has not changed the target, because a host could not take the new value of {{ sso_entry }}. It stays pending"
    reasons: >-
      {{ _sso_password_verdict.errors + '_store.password.stopped_service_errors' | holdfast.sso._decide(
           results=__sso_password_before.results | default([]), entry=sso_entry, accepted=_sso_password_unchecked) }}
    warnings: >-
      {{ _sso_password_verdict.warnings + '_store.password.list_stuck_deliveries' | holdfast.sso._decide(
           results=__sso_password_before.results | default([]), entry=sso_entry, version=_sso_password_plan.version) }}
  vars:
    _sso_password_verdict: "{{ '_store.password.judge_fit' | holdfast.sso._decide(results=__sso_password_fit.results, entry=sso_entry) }}"
