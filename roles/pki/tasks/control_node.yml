---
# Run this on all hosts of the environment before anything is changed. It locks out other runs, and checks the admin key.
# With --limit, the first host goes on to those that are left out, until it has found the state.
- name: Check the variables, take the lock, and read the environment's state
  holdfast.sso._host_trust:
    is_in_play: true
  loop: "{{ [inventory_hostname] + (_sso_left_out_hosts if inventory_hostname == ansible_play_hosts[0] else []) }}"
  loop_control:
    loop_var: _sso_visited
    break_when: _task.result.is_enough | default(false)
  delegate_to: "{{ omit if _sso_visited == inventory_hostname else _sso_visited }}"
  ignore_unreachable: true
  ignore_errors: true  # otherwise a host that Ansible cannot even try would end the play
  register: __sso_trust
  vars:
    _sso_left_out_hosts: >-
      {{ (groups['sso_servers'] | default([]) | sort + groups['sso_database'] | default([])) | unique | reject('in', ansible_play_hosts_all) }}
    _sso_host_is: "{{ 'needed' if ansible_play_hosts_all == [_sso_visited | default('')] else 'optional' }}"

- name: Refuse to continue without the lock and the present admin key
  holdfast.sso._control_node:
    has_checked: true
  run_once: true
