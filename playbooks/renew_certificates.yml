---
# ansible-playbook holdfast.sso.renew_certificates -i INVENTORY
# Gives each host the certificate that site.yml would give it, and does nothing else. Nothing is restarted.
- name: Take the lock, and check the admin key
  ansible.builtin.import_playbook: control_node.yml
  vars:
    _sso_playbook: renew_certificates
    sso_makes_backup: false

- name: Renew the certificate of the SSO database
  hosts: "{{ groups | holdfast.sso.host_pattern('sso_database') }}"
  become: true
  strategy: linear
  gather_facts: false
  vars_files: vars/connection.yml
  tasks:
    - name: Renew the certificate of the SSO database
      ansible.builtin.include_role:
        name: "holdfast.sso.{{ 'database_cluster' if sso_topology | default('standby_promotion') == 'database_cluster' else 'database' }}"
        tasks_from: certificates
      when: sso_database_engine | default('postgresql') == 'postgresql'

- name: Renew the certificates of the SSO servers
  hosts: sso_servers
  become: true
  strategy: linear
  gather_facts: false
  vars_files: vars/connection.yml
  tasks:
    - name: Renew the certificate of this server
      ansible.builtin.include_role:
        name: holdfast.sso.server
        tasks_from: certificates

- name: Renew the certificate of Prometheus
  hosts: "{{ groups | holdfast.sso.host_pattern('sso_monitoring') }}"
  become: true
  strategy: linear
  gather_facts: false
  vars_files: vars/connection.yml
  tasks:
    - name: Check whether this host answers
      holdfast.sso.server_info:
        may_be_down: true  # the servers work without Prometheus
      register: __sso_watching
      failed_when: false  # the host may have no ssod
      vars:
        _sso_host_is: optional

    - name: Renew the certificate of Prometheus
      ansible.builtin.include_role:
        name: holdfast.sso.monitoring
        tasks_from: certificates
      when: __sso_watching.reachable | default(true)

- name: Renew the certificates of the clients
  hosts: "{{ groups | holdfast.sso.host_pattern('sso_clients') }}:!sso_servers"
  become: true
  strategy: linear
  gather_facts: false
  vars_files: vars/connection.yml
  tasks:
    - name: Renew the certificate of this client
      ansible.builtin.include_role:
        name: holdfast.sso.client
        tasks_from: renew

- name: Show what you must know
  ansible.builtin.import_playbook: guard/last_lines.yml
