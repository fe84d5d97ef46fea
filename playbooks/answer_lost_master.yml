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
  vars:
    ansible_ssh_pipelining: "{{ ansible_facts.sso_pipelining | default(true) }}"
    # Wait for a dead host only once, and for at most three seconds.
    ansible_ssh_timeout: 3
    ansible_timeout: 3
  tasks:
    - name: React to a lost master
      ansible.builtin.include_role:
        name: holdfast.sso.master
        tasks_from: answer_lost
