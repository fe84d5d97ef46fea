---
# ansible-playbook holdfast.sso.event_listener -i INVENTORY
# Prepares the control node to react to a lost master (docs/operations/event-driven-promotion.md). The control node is the host in the group sso_event_listener.
- name: Refuse a control node without the environment's files
  ansible.builtin.import_playbook: control_node.yml
  vars:
    _sso_playbook: event_listener
    sso_makes_backup: false

- name: Prepare the event listener
  hosts: sso_event_listener
  become: true
  strategy: linear
  gather_facts: false
  vars:
    ansible_connection: local
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
  tasks:
    - name: Prepare the event listener
      ansible.builtin.include_role:
        name: holdfast.sso.monitoring
        tasks_from: listener

- name: Show what you must know
  ansible.builtin.import_playbook: guard/last_lines.yml
