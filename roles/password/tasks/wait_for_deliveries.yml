---
# The account whose password changes now was in use until the previous change.
- name: Wait until all deliveries have the current account
  ansible.builtin.command:
    argv: [/opt/ssod/current/bin/ssoctl, deliver, status, --json]
  become: true
  delegate_to: "{{ _sso_password_host }}"
  loop: "{{ _sso_password_hosts }}"
  loop_control:
    loop_var: _sso_password_host
  register: __sso_password_deliveries
  until: >-
    '_store.password.delivery_problem' | holdfast.sso._decide(result=__sso_password_deliveries, entry=sso_entry, version=_sso_password_plan.version) is falsy
  retries: 30
  delay: 2
  changed_when: false
  failed_when: false  # the next task reports it
  ignore_errors: true  # noqa: ignore-errors  the same, after the last retry
  ignore_unreachable: true

- name: Refuse to change an account that may be in use
  holdfast.sso._refuse:
    heading: refused, and nothing was changed
    reasons: >-
      {{ '_store.password.delivery_errors' | holdfast.sso._decide(
           results=__sso_password_deliveries.results | default([]), entry=sso_entry, version=_sso_password_plan.version,
           accepted=_sso_password_unchecked + _sso_password_readers.programs) }}
