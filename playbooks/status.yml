---
# ansible-playbook holdfast.sso.status -i INVENTORY [-e sso_strict=true]
- name: Refuse a run that cannot do its work
  ansible.builtin.import_playbook: guard/main.yml
  vars:
    _sso_playbook: status

- name: Read the state of the servers
  hosts: sso_servers
  become: true
  strategy: linear
  gather_facts: false
  vars: &fast
    ansible_ssh_pipelining: "{{ ansible_facts.sso_pipelining | default(true) }}"
    ansible_ssh_timeout: 3
    ansible_timeout: 3
  tasks:
    - name: Read the state of the servers
      ansible.builtin.include_role:
        name: holdfast.sso.master
        tasks_from: status
      run_once: true  # with hundreds of servers, even skipped tasks take time

- name: Read the state of the deliveries
  hosts: "{{ groups | holdfast.sso.host_pattern('sso_servers', 'sso_clients') }}"
  become: true
  strategy: linear
  gather_facts: false
  vars: *fast
  tasks:
    - name: Read the state of the deliveries
      ansible.builtin.include_role:
        name: holdfast.sso.client
        tasks_from: status

- name: Report, and with sso_strict, fail if something needs attention
  ansible.builtin.import_playbook: guard/report.yml
