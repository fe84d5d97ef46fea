---
# ansible-playbook holdfast.sso.site -i INVENTORY [-e sso_strict=true]
# Applies the inventory to the environment. Safe to run at any time: it never moves the master.
# Each play has the strategy linear, because with `strategy = free` every host would run the tasks that must run only once, such as making the CA.
- name: Take the lock, and check the admin key
  ansible.builtin.import_playbook: control_node.yml
  vars:
    _sso_playbook: site

- name: Check which hosts answer, and refuse what cannot work before anything is changed
  hosts: &environment "{{ groups | holdfast.sso.host_pattern(
    'sso_servers', 'sso_master', 'sso_standbys', 'sso_cluster', 'sso_quorum_device', 'sso_database', 'sso_monitoring') }}"
  become: true
  strategy: linear
  gather_facts: false
  vars_files: vars/connection.yml
  tasks:
    - name: Check which hosts answer, and refuse what cannot work
      ansible.builtin.import_role:
        name: holdfast.sso.common
        tasks_from: check
        public: false
      vars:
        # A restore and a rebuild run site.yml as one of their later steps.
        _sso_is_first_play: "{{ not _sso_leaves_clients_out | default(false) }}"

# The role client checks a client again before its own upgrade, because it may be upgraded later than the servers.
- name: Refuse an upgrade that would stop a delivery
  hosts: "{{ _sso_deliverers if _sso_surveyed | map(attribute='_sso_plan.checks_deliveries', default=false) is any else '!all' }}"
  become: true
  strategy: linear
  gather_facts: false
  any_errors_fatal: true
  vars_files: vars/connection.yml
  vars: &deliverers
    # If all hosts of a play fail, Ansible ends the run. So a play for clients has all servers too, and the report still follows.
    _sso_deliverers: "{{ '!all' if _sso_leaves_clients_out | default(false) else groups | holdfast.sso.host_pattern('sso_servers', 'sso_clients') }}"
    _sso_surveyed: "{{ groups['sso_servers'] | default([]) | map('extract', hostvars | default({})) | select('defined') }}"
  tasks:
    - name: Refuse an upgrade that would stop a delivery
      ansible.builtin.include_role:
        name: holdfast.sso.client
        tasks_from: check_upgrade
        rolespec_validate: false  # the role checks its variables later, with better messages

- name: In a cluster topology, form the cluster
  ansible.builtin.import_playbook: cluster/form.yml

- name: Run the SSO database
  hosts: "{{ groups | holdfast.sso.host_pattern('sso_database') }}"
  become: true
  strategy: linear
  gather_facts: false
  vars_files: vars/connection.yml
  tasks:
    - name: Run the SSO database on one host
      ansible.builtin.import_role:
        name: holdfast.sso.database
        tasks_from: converge
        public: false
      when: _sso_host.topology != 'database_cluster'

    - name: Run the SSO database in a cluster
      ansible.builtin.include_role:
        name: holdfast.sso.database_cluster
      when:
        - _sso_host.topology == 'database_cluster'
        - sso_database_engine | default('postgresql') != 'external'

- name: In rebuild_cluster.yml, give the cluster its master
  ansible.builtin.import_playbook: cluster/first_master.yml

- name: Run the SSO servers
  hosts: sso_servers
  become: true
  strategy: linear
  gather_facts: false
  vars_files: vars/connection.yml
  tasks:
    - name: Run the SSO servers
      ansible.builtin.import_role:
        name: holdfast.sso.server
        rolespec_validate: false  # the first play has checked the same options
      vars:
        _sso_is_checked: true

- name: In a cluster topology, let the cluster choose the master
  ansible.builtin.import_playbook: cluster/choose_master.yml

- name: Give the environment its master, and check that every server holds its secret
  hosts: sso_servers
  become: true
  strategy: linear
  gather_facts: false
  vars_files: vars/connection.yml
  tasks:
    - name: Give the environment its master
      ansible.builtin.import_role:
        name: holdfast.sso.master
        public: false
        rolespec_validate: false  # its first task checks the variables
      run_once: true  # every task of this role runs only once

    - name: Read the state of the servers
      ansible.builtin.import_role:
        name: holdfast.sso.master
        tasks_from: status
        public: false
      vars:
        _sso_shows_cluster: false  # a later play waits for the members
      run_once: true
      when: __sso_asked.server != ''  # check mode has started no server of a new environment

# If all hosts of a play fail, Ansible ends the run. The servers are here so that the clients and the report still follow.
- name: Monitor the environment
  hosts: "{{ 'sso_monitoring:sso_servers' if groups['sso_monitoring'] | default([]) else '!all' }}"
  become: true
  strategy: linear
  gather_facts: false
  vars_files: vars/connection.yml
  tasks:
    - name: Leave out the hosts without Prometheus
      ansible.builtin.meta: end_host
      when: "'sso_monitoring' not in group_names"

    - name: Monitor the environment
      ansible.builtin.include_role:
        name: holdfast.sso.monitoring

- name: Set the clients up, and deliver secrets
  hosts: >-
    {{ _sso_deliverers if groups['sso_clients'] | default([]) or _sso_surveyed | map(attribute='_sso_host.has_deliveries', default=false) is any else '!all' }}
  become: true
  strategy: linear
  gather_facts: false
  vars_files: vars/connection.yml
  vars: *deliverers
  tasks:
    - name: Set the client up, and deliver secrets
      ansible.builtin.include_role:
        name: holdfast.sso.client
        rolespec_validate: false  # the role checks its variables itself, with better messages
      when: "'sso_servers' not in group_names or _sso_host.has_deliveries"

- name: Collect what you must know
  hosts: *environment
  become: true
  strategy: linear
  gather_facts: false
  vars_files: vars/connection.yml
  tasks:
    - name: Collect what you must know
      ansible.builtin.import_role:
        name: holdfast.sso.master
        tasks_from: summary
        public: false

- name: In a cluster topology, check that every member could take over
  ansible.builtin.import_playbook: cluster/check_failover.yml

- name: Report, and with sso_strict, fail if something needs attention
  ansible.builtin.import_playbook: guard/report.yml
  vars:
    _sso_reports_site: true
