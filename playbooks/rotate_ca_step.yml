---
# ansible-playbook holdfast.sso.rotate_ca_step -i INVENTORY -e sso_ca_to=STEP
# One step of rotate_ca.yml or undo_rotate_ca.yml. Run one of those instead.
- name: Refuse a run that cannot do its work
  ansible.builtin.import_playbook: guard/main.yml
  vars:
    _sso_playbook: rotate_ca_step

- name: Check whether the CA's rollover continues
  hosts: sso_servers
  become: true
  strategy: linear
  gather_facts: false
  any_errors_fatal: true
  vars_files: vars/connection.yml
  tasks:
    - name: Check whether the CA's rollover continues
      ansible.builtin.include_role:
        name: holdfast.sso.server
        tasks_from: ca_step

- name: Apply the step to the SSO database
  hosts: "{{ groups | holdfast.sso.host_pattern('sso_database') }}"
  become: true
  strategy: linear
  gather_facts: false
  any_errors_fatal: true
  vars_files: vars/connection.yml
  tasks:
    - name: Apply the step to the SSO database
      ansible.builtin.include_role:
        name: "holdfast.sso.{{ 'database_cluster' if sso_topology | default('standby_promotion') == 'database_cluster' else 'database' }}"
        tasks_from: certificates
      when:
        - &applies groups['sso_servers'] | map('extract', hostvars, '_sso_ca_applies') | select('defined') | first | default(false)
        - sso_database_engine | default('postgresql') == 'postgresql'

- name: Apply the step to every server
  hosts: sso_servers
  become: true
  strategy: linear
  gather_facts: false
  any_errors_fatal: true
  vars_files: vars/connection.yml
  tasks:
    - name: Apply the step to every server
      ansible.builtin.include_role:
        name: holdfast.sso.server
        tasks_from: certificates
      when: _sso_ca_applies

- name: Apply the step to Prometheus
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

    - name: Apply the step to Prometheus
      ansible.builtin.include_role:
        name: holdfast.sso.monitoring
        tasks_from: certificates
      when:
        - __sso_watching.reachable | default(true)
        - *applies

- name: Apply the step to the clients
  hosts: "{{ groups | holdfast.sso.host_pattern('sso_clients') }}:!sso_servers"
  become: true
  strategy: linear
  gather_facts: false
  vars_files: vars/connection.yml
  tasks:
    - name: Apply the step to this client
      ansible.builtin.include_role:
        name: holdfast.sso.client
        tasks_from: renew
      when: *applies
