---
# ansible-playbook holdfast.sso.status -i INVENTORY [-e sso_strict=true]
- name: Refuse a run that cannot do its work
  ansible.builtin.import_playbook: guard/main.yml
  vars:
    _sso_playbook: status

# Each host goes on by itself. So the wait for a lost host's ssh runs beside the wait for its ssod.
- name: Ask all hosts at once
  hosts: "{{ groups | holdfast.sso.host_pattern('sso_servers', 'sso_clients') }}"
  become: true
  strategy: free
  gather_facts: false
  vars_files: vars/connection.yml
  tasks:
    - name: Read the state of the deliveries
      ansible.builtin.import_role:
        name: holdfast.sso.client
        tasks_from: status
        public: false

    - name: Ask the first two servers for the state of all servers
      holdfast.sso._server_status:
      register: __sso_early_status
      when:
        - inventory_hostname in groups.get('sso_servers', [])[:2]
        - __sso_client_deliveries.status is defined

- name: Read the state of the servers
  hosts: sso_servers
  become: true
  strategy: linear
  gather_facts: false
  vars_files: vars/connection.yml
  tasks:
    - name: Read the state of the servers
      ansible.builtin.include_role:
        name: holdfast.sso.master
        tasks_from: status
      vars:
        _sso_has_early_answers: true
      run_once: true  # with hundreds of servers, even skipped tasks take time

- name: Report, and with sso_strict, fail if something needs attention
  ansible.builtin.import_playbook: guard/report.yml
