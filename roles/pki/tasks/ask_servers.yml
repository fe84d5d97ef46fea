---
# The servers have the CA, record each certificate, revoke the earlier keys of a client, and know who uses an old name of PostgreSQL.
- name: Ask the servers
  holdfast.sso._certificate:  # noqa: args[module]  its action has other options
    step: ask
  become: true
  delegate_to: "{{ _sso_asked_server }}"
  loop: "{{ _sso_certificate.servers }}"
  loop_control:
    loop_var: _sso_asked_server
    break_when: _task.result.is_enough | default(false)

- name: Give this host its certificate and the CA
  holdfast.sso._certificate:  # noqa: args[module]  its action has other options
    step: finish
  notify: sso certificate changed

- name: Ask the servers again, if this host has another question
  ansible.builtin.include_tasks: ask_servers.yml
  when: _sso_certificate.question != ''
