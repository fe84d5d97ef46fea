---
# ansible-playbook holdfast.sso.event_listener -i INVENTORY
# Prepares the control node to react to a lost master (docs/operations/event-driven-promotion.md). The control node is the host in the group sso_event_listener.
- name: Take the lock, and check the admin key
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

- name: Let the servers record its certificate
  hosts: sso_servers
  strategy: linear
  gather_facts: false
  vars_files: vars/connection.yml
  tasks:
    - name: Let the servers record its certificate
      ansible.builtin.import_role:
        name: holdfast.sso.pki
        tasks_from: make
        public: false

- name: Show what you must know
  ansible.builtin.import_playbook: guard/last_lines.yml
