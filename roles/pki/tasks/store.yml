---
# Follows a task that has changed the state or the records. Nobody may use the change before this task has succeeded.
- name: Store the environment's state on the servers
  holdfast.sso._store_state:
    is_last: "{{ ansible_loop.last }}"
  become: true
  delegate_to: "{{ _sso_taker }}"
  loop: "{{ _sso_state_takers | default([]) }}"
  loop_control:
    loop_var: _sso_taker
    extended: true
    extended_allitems: false
  run_once: true
