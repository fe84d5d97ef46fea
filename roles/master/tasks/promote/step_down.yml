---
# A slow old master gets no more time than a dead one. That is safe, because the new epoch overrules it.
- name: Step down the old master
  holdfast.sso.master_server:
    state: inactive
    caller: "{{ hostvars[_sso_promotion.old_master].sso_operator | default(sso_operator) }}"
  delegate_to: "{{ _sso_promotion.old_master }}"
  register: __sso_step_down
  timeout: 5
  ignore_unreachable: true  # if the old master cannot step down, the new epoch overrules it
  ignore_errors: true  # noqa: ignore-errors  # if it refuses, the new epoch overrules it too; the report shows what happened
  vars:
    _sso_host_is: optional

# Another run may have stepped it down, or its answer was lost.
- name: Check whether the old master has stepped down after all
  holdfast.sso.server_info:
  register: __sso_after_step_down
  when: __sso_step_down is not changed
