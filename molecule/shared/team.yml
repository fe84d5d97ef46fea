---
# A team's own playbook, of which Holdfast is one part.
- name: Provision the environment
  ansible.builtin.import_playbook: holdfast.sso.site
  tags: sso

- name: Do the team's other work
  hosts: sso_servers
  gather_facts: false
  tags: web
  tasks:
    - name: Say that this play runs
      ansible.builtin.debug:
        msg: the team's play runs on {{ inventory_hostname }}
