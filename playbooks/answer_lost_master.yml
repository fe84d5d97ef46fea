---
# ansible-playbook holdfast.sso.answer_lost_master -i INVENTORY
# extensions/eda/rulebooks/promote_lost_master.yml runs this playbook when the master is reported lost. The playbook first verifies the
# report: if a master is active, it does nothing. If not, it promotes a standby or asks a person to confirm the promotion, depending on
# sso_event_mode.
- name: Refuse a run that cannot do its work
  ansible.builtin.import_playbook: guard/main.yml
  vars:
    _sso_playbook: answer_lost_master

- name: React to a lost master
  hosts: sso_servers
  become: true
  strategy: linear
  gather_facts: false
  vars_files: vars/connection.yml
  tasks:
    - name: React to a lost master
      ansible.builtin.include_role:
        name: holdfast.sso.master
        tasks_from: answer_lost
