---
# Run this on all hosts of the environment before anything is changed. It checks whether this control node has the newest files of the
# hosts' environment, and can keep new ones. Then it locks out other runs.
#
# With --limit, all hosts of the run may be new, although the environment exists. So the first host goes on to those that are left out.
- name: Check the variables, and read which CA this host trusts
  holdfast.sso._host_trust:
  loop: "{{ [inventory_hostname] + (_sso_left_out_hosts if inventory_hostname == ansible_play_hosts[0] else []) }}"
  loop_control:
    loop_var: _sso_visited
    break_when: _task.result.is_enough | default(false)
  delegate_to: "{{ omit if _sso_visited == inventory_hostname else _sso_visited }}"
  ignore_unreachable: true
  ignore_errors: true  # otherwise a host that Ansible cannot even try would end the play
  register: __sso_trust
  vars:
    _sso_left_out_hosts: "{{ (groups['sso_servers'] | default([]) + groups['sso_database'] | default([])) | difference(ansible_play_hosts_all) | sort }}"
    _sso_host_is: "{{ 'needed' if ansible_play_hosts_all == [_sso_visited | default('')] else 'optional' }}"

- name: Refuse to continue without the environment's newest files
  holdfast.sso._control_node:
  run_once: true
