---
- name: Stop offering the check of the cluster
  ansible.builtin.command:  # noqa: command-instead-of-module  the module fails if the unit is gone already
    argv: [systemctl, disable, --now, sso-cluster-check.socket]
    removes: /etc/systemd/system/sso-cluster-check.socket

- name: Remove the check and the resource agent
  ansible.builtin.file:
    path: "{{ item }}"
    state: absent
  loop:
    - /etc/systemd/system/sso-cluster-check.socket
    - /etc/systemd/system/sso-cluster-check@.service
    - "{{ _sso_check_program }}"
    - "{{ _sso_agent_directory }}/sso-master"
