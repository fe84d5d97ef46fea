---
# A part of site.yml, before the database and the servers run.
- name: Plan the members of the cluster, and refuse a change that could split it
  hosts: "{{ groups | holdfast.sso.host_pattern('sso_cluster', '_sso_former_members') }}"
  become: true
  strategy: linear
  gather_facts: false
  vars_files: ../vars/connection.yml
  tasks:
    - name: Plan the members of the cluster
      ansible.builtin.include_role:
        name: holdfast.sso.cluster
        tasks_from: preflight
      vars:
        _sso_also_asked: "{{ ansible_play_hosts }}"
      # Skip this if the master joins a database cluster that others manage.
      when: &cluster_is_ours not (sso_topology == 'database_cluster' and sso_database_engine | default('postgresql') == 'external')

- name: Run the quorum device
  hosts: "{{ groups | holdfast.sso.host_pattern('sso_quorum_device') }}"
  become: true
  strategy: linear
  gather_facts: false
  vars_files: ../vars/connection.yml
  tasks:
    - name: Run the quorum device
      ansible.builtin.include_role:
        name: holdfast.sso.cluster
        tasks_from: quorum_device

- name: Form the cluster
  hosts: "{{ groups | holdfast.sso.host_pattern('sso_cluster') }}"
  become: true
  strategy: linear
  gather_facts: false
  vars_files: ../vars/connection.yml
  tasks:
    - name: Form the cluster
      ansible.builtin.include_role:
        name: holdfast.sso.cluster
      vars:
        _sso_is_planned: true
      when: *cluster_is_ours
