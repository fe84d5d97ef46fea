---
# Runs first on all hosts of a play. The play continues without hosts that do not answer.
- name: Check which hosts answer, and whether they allow pipelining
  holdfast.sso.server_info:
  ignore_unreachable: true
  ignore_errors: true  # otherwise any_errors_fatal would count a host that does not answer as an error
  failed_when: false  # the state of ssod does not matter here
  register: __sso_answering
  vars:
    _sso_host_is: wanted

- name: Refuse to continue if no host answers
  holdfast.sso._refuse:
    reasons: "none of {{ ansible_play_hosts_all | join(', ') }} answers: {{ __sso_answering.msg | default('') }}"
  when: ansible_play_hosts_all | map('extract', hostvars, '__sso_answering') | rejectattr('unreachable', 'defined') | length == 0

- name: Continue without a host that does not answer
  ansible.builtin.meta: end_host
  when: __sso_answering.unreachable | default(false)
