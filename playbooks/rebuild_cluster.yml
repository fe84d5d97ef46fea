---
# ansible-playbook holdfast.sso.rebuild_cluster -i INVENTORY -e sso_lost_members=HOST,HOST
# Forms a new cluster from the last member of one that has lost its quorum for good, and from new hosts. Writes that only the lost members had
# are lost: read docs/runbooks/cluster-rebuild.md. After an interruption, run it again with the same arguments. Try it first with --check.
- name: Take the lock, and check the admin key
  ansible.builtin.import_playbook: control_node.yml
  vars:
    _sso_playbook: rebuild_cluster

- name: Check which hosts answer, and refuse what cannot work before anything is changed
  hosts: "{{ groups | holdfast.sso.host_pattern('sso_servers', 'sso_cluster', 'sso_quorum_device', 'sso_database', 'sso_monitoring') }}"
  become: true
  strategy: linear
  gather_facts: false
  vars_files: vars/connection.yml
  vars: &variables
    _sso_lost_members: &lost "{{ sso_lost_members | holdfast.sso.as_list }}"
  tasks:
    - name: Check which hosts answer, and refuse what cannot work
      ansible.builtin.include_role:
        name: holdfast.sso.common
        tasks_from: check
      vars:
        _sso_is_first_play: true

- name: Give up the old cluster
  hosts: sso_cluster
  become: true
  strategy: linear
  gather_facts: false
  any_errors_fatal: true
  vars_files: vars/connection.yml
  vars: *variables
  tasks:
    - name: Give up the old cluster
      ansible.builtin.include_role:
        name: holdfast.sso.cluster
        tasks_from: members/dissolve

- name: Form the new cluster
  ansible.builtin.import_playbook: site.yml
  when: not ansible_check_mode
  vars:
    _sso_lost_members: *lost
    _sso_leaves_clients_out: true  # a failed delivery must not stop the rebuild

- name: Block the lost members in the SSO database
  hosts: "{{ groups | holdfast.sso.host_pattern('sso_database') }}"
  become: true
  strategy: linear
  gather_facts: false
  vars_files: vars/connection.yml
  vars: *variables
  tasks:
    - name: Leave out a database that others run, and every one in check mode
      ansible.builtin.meta: end_host
      when: ansible_check_mode or sso_database_engine | default('postgresql') != 'postgresql'

    - name: Block the lost members in the database cluster
      ansible.builtin.include_role:
        name: holdfast.sso.database_cluster
        tasks_from: certificates
      when: sso_topology == 'database_cluster'

    - name: Block the lost members in a single database
      ansible.builtin.include_role:
        name: holdfast.sso.database
        tasks_from: certificates
      when: sso_topology != 'database_cluster'

- name: Report
  hosts: sso_servers
  strategy: linear
  gather_facts: false
  vars_files: vars/connection.yml
  vars: *variables
  tasks:
    - name: Report
      ansible.builtin.include_role:
        name: holdfast.sso.recovery
        tasks_from: report_rebuild
      when: not ansible_check_mode

- name: Show what you must know
  ansible.builtin.import_playbook: guard/last_lines.yml
  vars:
    _sso_changes_servers: true
