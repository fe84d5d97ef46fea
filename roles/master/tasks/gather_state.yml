---
# Only this task waits for dead hosts. All later tasks ask only the servers that answered.
- name: Ask every server for its state
  holdfast.sso.server_info:
    caller: "{{ sso_operator }}"
  become: true
  ignore_unreachable: true
  ignore_errors: true  # the table names servers that do not answer, and later tasks leave them out
  register: __sso_info
  vars:
    _sso_host_is: "{{ _sso_asked_server_is | default('wanted') }}"
