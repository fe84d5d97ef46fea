---
- name: Lose the master
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Kill its container
      ansible.builtin.command: podman kill holdfast-master
      changed_when: true

- name: Promote the standby
  ansible.builtin.import_playbook: holdfast.sso.promote_master
  vars:
    sso_new_master: holdfast-standby
