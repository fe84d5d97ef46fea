---
# The servers revoke the earlier keys of a client, and know who uses an old name of PostgreSQL. If a role runs without control_node.yml, they
# also show to which environment a new host belongs.
- name: Ask the servers
  holdfast.sso._certificate:  # noqa: args[module]  its action has other options
    step: ask
  become: true
  delegate_to: "{{ _sso_asked_server }}"
  loop: "{{ groups['sso_servers'] | default([]) }}"
  loop_control:
    loop_var: _sso_asked_server
    break_when: _task.result.is_enough | default(false)

- name: Give this host its certificate and the CA
  holdfast.sso._certificate:  # noqa: args[module]  its action has other options
    step: finish
  notify: sso certificate changed
