---
- name: Remove the scenario's hosts
  hosts: localhost
  connection: local
  gather_facts: false
  tags: always  # a scenario may choose tags for all its playbooks
  vars:
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
    _scenario: "{{ lookup('ansible.builtin.file', lookup('ansible.builtin.env', 'MOLECULE_FILE')) | from_yaml }}"
  tasks:
    - name: Remove everything that belongs to the hosts
      ansible.builtin.command:
        argv:
          - "{{ playbook_dir | dirname | dirname }}/scripts/testhosts"
          - down
          - "mol-{{ _scenario.scenario.name }}"
      register: __hosts
      changed_when: __hosts.stdout == 'removed'
