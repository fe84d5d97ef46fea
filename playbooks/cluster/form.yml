---
# A part of site.yml, before the database and the servers run. Any host of the environment may still be a member of the cluster.
- name: Form the cluster, and refuse a change that could split it
  hosts: >-
    {{ groups | holdfast.sso.host_pattern('sso_cluster', 'sso_quorum_device',
         *(['sso_servers', 'sso_database', 'sso_monitoring'] if groups['sso_cluster'] | default([]) else [])) }}
  become: true
  strategy: linear
  gather_facts: false
  any_errors_fatal: true
  vars_files: ../vars/connection.yml
  vars:
    # The master may join a database cluster that others manage.
    _sso_cluster_is_ours: "{{ not (sso_topology == 'database_cluster' and sso_database_engine | default('postgresql') == 'external') }}"
    _sso_hosts_with_agent: >-
      {{ ansible_play_hosts | map('extract', hostvars, '_sso_host') | selectattr('found.parts', 'contains', 'agent') | map(attribute='name') }}
  tasks:
    - name: Plan the members of the cluster
      ansible.builtin.include_role:
        name: holdfast.sso.cluster
        tasks_from: preflight
      vars:
        _sso_also_asked: "{{ _sso_hosts_with_agent }}"
      when:
        - "'sso_cluster' in group_names or 'agent' in _sso_host.found.parts"
        - _sso_cluster_is_ours

    - name: Run the quorum device
      ansible.builtin.include_role:
        name: holdfast.sso.cluster
        tasks_from: quorum_device
      when: "'sso_quorum_device' in group_names"

    - name: Form the cluster
      ansible.builtin.include_role:
        name: holdfast.sso.cluster
      vars:
        _sso_is_planned: true
      when:
        - "'sso_cluster' in group_names"
        - _sso_cluster_is_ours
