---
# Does the work of control_node.yml from one host. _sso_needs says whether the run needs the `lock`, the `key` or `both`.
- name: Read the environment's state on the servers
  holdfast.sso._host_trust:
    takes_lock: "{{ _sso_needs != 'key' }}"
  become: true
  delegate_to: "{{ _sso_visited }}"
  loop: "{{ groups['sso_servers'] | default([]) | sort }}"
  loop_control:
    loop_var: _sso_visited
    break_when: _task.result.is_enough | default(false)
  run_once: true
  vars:
    _sso_host_is: "{{ 'optional' if groups['sso_servers'] | length > 1 else 'needed' }}"

- name: Refuse to continue without the lock, or without the admin key if the run needs it
  holdfast.sso._control_node:
    needs: "{{ _sso_needs }}"
  run_once: true
