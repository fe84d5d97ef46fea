---
# One server asks all others over TLS. If a host does not answer, this costs a few seconds, and the next one is asked.
# The first server is often the lost master, and behind a bastion a dead host looks like a slow one. So its login gets more time only at the end.
- name: Ask the first server that answers for the state of all servers
  holdfast.sso._server_status:
    asked_before: "{{ _sso_asked_before }}"
    has_early_answers: "{{ _sso_has_early_answers | default(false) }}"
    must_reach_database: "{{ _sso_must_reach_database | default(false) }}"
  become: true
  delegate_to: "{{ item }}"
  delegate_facts: true
  loop: "{{ ansible_play_hosts_all + (ansible_play_hosts_all[:1] if ansible_play_hosts_all | length > 1 else []) }}"
  loop_control:
    index_var: _sso_asked_before
    break_when: __sso_status.is_enough | default(true)
  run_once: true
  register: __sso_status
  vars:
    _sso_skips_slow_login: "{{ _sso_asked_before == 0 }}"
    _sso_host_is: "{{ 'optional' if ansible_play_hosts_all | length > 1 else 'needed' }}"
