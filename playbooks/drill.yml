---
# ansible-playbook holdfast.sso.drill -i INVENTORY [-e sso_snapshot=NAME] [-e sso_drill_host=HOST] [-e sso_drill_sample=VALUES]
# Checks in a temporary place that this environment could be recovered from its newest snapshot, and from its newest dump if there is one.
# Nothing in the environment changes. Exit code 0 means that it could. With any other code, the report gives the reason.
- name: Refuse a run that cannot do its work
  ansible.builtin.import_playbook: guard/main.yml
  vars:
    _sso_playbook: drill
    _sso_own_host: "{{ sso_drill_host | default('sso_database') }}"

- name: Find a host that answers
  hosts: "{{ sso_drill_host | default('sso_database' if groups['sso_database'] | default([]) else 'sso_servers') }}"
  become: true
  strategy: linear
  gather_facts: false
  vars_files: vars/connection.yml
  tasks:
    - name: Continue without hosts that do not answer
      ansible.builtin.include_role:
        name: holdfast.sso.server
        tasks_from: state/answering

    - name: Choose the first one that answers
      ansible.builtin.group_by:
        key: _sso_drilled
      when: inventory_hostname == ansible_play_hosts | first
      changed_when: false

- name: Check that this environment could be recovered
  hosts: _sso_drilled
  become: true
  strategy: linear
  gather_facts: false
  vars_files: vars/connection.yml
  tasks:
    - name: Check that this environment could be recovered
      ansible.builtin.include_role:
        name: holdfast.sso.recovery
        tasks_from: drill
