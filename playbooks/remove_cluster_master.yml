---
# ansible-playbook holdfast.sso.remove_cluster_master -i INVENTORY
# Removes the master from its Pacemaker cluster. Everything else in the cluster stays as it is. Try it first with --check --diff.
- name: Refuse a run that cannot do its work
  ansible.builtin.import_playbook: guard/main.yml
  vars:
    _sso_playbook: remove_cluster_master

- name: Remove the master from the cluster
  hosts: sso_cluster
  become: true
  strategy: linear
  gather_facts: false
  vars_files: vars/connection.yml
  tasks:
    - name: Refuse to continue while another run changes the environment
      ansible.builtin.import_role:
        name: holdfast.sso.pki
        tasks_from: lock
        public: false
        rolespec_validate: false  # this playbook uses no other variable of the role

    - name: Continue without hosts that do not answer
      ansible.builtin.include_role:
        name: holdfast.sso.server
        tasks_from: state/answering

    - name: Remove the master from the cluster
      ansible.builtin.include_role:
        name: holdfast.sso.cluster_master
        tasks_from: remove

- name: Show what you must know
  ansible.builtin.import_playbook: guard/last_lines.yml
