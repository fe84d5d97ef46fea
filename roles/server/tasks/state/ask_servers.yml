---
# Only this task waits for dead hosts. All later tasks ask only the servers that answered.
- name: Ask every server for its state
  holdfast.sso.server_info:
    revocations: "{{ _sso_reads_revocations | default(false) }}"
    caller: "{{ sso_operator }}"
  become: true
  ignore_unreachable: true
  ignore_errors: true  # servers that do not answer are named, and later tasks leave them out
  register: __sso_info
  vars:
    _sso_host_is: >-
      {{ 'needed' if ansible_play_hosts_all | length == 1 or inventory_hostname in [sso_new_server | default(''), sso_store_host | default('')]
         else 'optional' }}

- name: Decide which server receives the changes
  holdfast.sso._server_summary:
  run_once: true
  register: _sso_summary
