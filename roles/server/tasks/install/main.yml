---
- name: Decide which of the next steps have work
  ansible.builtin.import_tasks: install/plan.yml

- name: Install ssod
  vars:
    _sso_contents:
      - install/firewall     # if sso_firewalld_zone is set
      - install/packages     # if the host has no Python for ssod
      - install/selinux      # if sso_manage_selinux is true
      - install/user         # if the user ssod or its group is missing, or the operator is no SSO administrator
      - install/directories  # if one is missing, or has other permissions
      - install/venv         # if this build is not installed completely
      - version/switch       # if no version is the current one yet
      - install/predict      # in check mode, if the steps of tasks/main.yml cannot run on this host yet
  ansible.builtin.include_tasks:
    file: "{{ _sso_due.file }}"
    apply:
      when: inventory_hostname in _sso_due.hosts
  loop: >-
    {{ '_server.plan.server_steps' | holdfast.sso._decide(names=ansible_play_batch, hostvars=hostvars, variable='_sso_installation', order=_sso_contents) }}
  loop_control:
    loop_var: _sso_due
    label: "{{ _sso_due.file }}"
