---
# One server asks all others over TLS. If a host does not answer, this costs a few seconds, and the next one is asked. So it is if
# one of the first two lacks the database or has an older one, because only that server may lack it.
# The first server is often the lost master, and behind a bastion a dead host looks like a slow one. So its login gets more time only at the end.
- name: Ask the first server that answers for the state of all servers
  holdfast.sso.server_info:
    everywhere: true
    may_be_down: true
    caller: "{{ hostvars[item].sso_operator | default(sso_operator) }}"
  become: true
  delegate_to: "{{ item }}"
  loop: "{{ ansible_play_hosts_all + (ansible_play_hosts_all[:1] if ansible_play_hosts_all | length > 1 else []) }}"
  loop_control:
    index_var: _sso_asked_before
    break_when:
      - __sso_status.server is defined
      - >-
        __sso_status.environment.epoch | default(-1) >= __sso_status.server.epoch
        or (_sso_asked_before >= [2, ansible_play_hosts_all | length - 1] | min and not _sso_must_reach_database | default(false))
  run_once: true
  timeout: "{{ '_ansible.login.task_timeout' | holdfast.sso._decide(host=item, hostvars=hostvars) }}"
  failed_when: false  # the next tasks report it
  register: __sso_status
  vars:
    _sso_skips_slow_login: "{{ _sso_asked_before == 0 }}"
    _sso_host_is: "{{ 'optional' if ansible_play_hosts_all | length > 1 else 'needed' }}"
