---
# Every playbook imports this first, directly or through control_node.yml, and gives its name in _sso_playbook.
# Ansible skips a play without hosts, and reports success. So this play always has a host, but it connects to none.
- name: Refuse a run that lacks hosts or variables
  hosts: "{{ groups | holdfast.sso._guard_hosts(_sso_own_host | default('')) }}"
  strategy: linear
  gather_facts: false
  any_errors_fatal: true
  vars:
    # Ansible would load the plugins for the connection of the host, which may not be one of ours.
    ansible_connection: local
    ansible_become: false
  tasks:
    # An old Ansible fails while it reads our roles, before any task runs. Only the name of an imported file is evaluated earlier. The
    # expression uses no plugin of ours, because an old Python may not load them.
    - name: Refuse an Ansible that is too old
      ansible.builtin.import_tasks:
        file: >-
          {{ 'tasks/check.yml' if (ansible_version.major, ansible_version.minor) >= (2, 22) else undef() | mandatory(
             'Holdfast needs Python 3.15 and ansible-core 2.22 on the control node, and this is ansible-core ' ~ ansible_version.full ~ '. To get them, '
             ~ "run: uv tool install --python 3.15 --with ansible,pip 'ansible-core>=2.22' (docs/operations/requirements.md)") }}
