---
- name: Use the same settings, names and rules as on a single host
  ansible.builtin.include_role:
    name: holdfast.sso.database
    tasks_from: configure

- name: Set replication
  ansible.builtin.template:
    src: holdfast-cluster.conf.j2
    dest: "{{ _sso_database_configuration }}/conf.d/holdfast-cluster.conf"
    owner: postgres
    group: postgres
    mode: "0644"
    validate: "{{ _sso_database_binaries }}/postgres -C recovery_target_timeline -D {{ _sso_cluster.data_directory }} -c config_file=%s"
  notify: Check and reload PostgreSQL

- name: Name the members that may replicate
  ansible.builtin.blockinfile:
    path: "{{ _sso_database_configuration }}/pg_ident.conf"
    marker: "# {mark} holdfast.sso replication"
    block: |
      {% for name in _sso_database_members %}
      {{ _sso_database_replication_map }} "{{ name }}" {{ _sso_database_replicator }}
      {% endfor %}
  notify: Check and reload PostgreSQL

# pg_hba.conf needs addresses, because PostgreSQL would use reverse DNS to check a name.
# Allow only the other members, by their own addresses. A primary must not replicate from itself through the floating address.
- name: Let the other members replicate by certificate, and refuse all others
  ansible.builtin.blockinfile:
    path: "{{ _sso_database_configuration }}/pg_hba.conf"
    marker: "# {mark} holdfast.sso replication"
    insertbefore: BOF
    block: |
      {% for name in _sso_database_members if name != inventory_hostname %}
      {% for address in __sso_addresses.member.resolved[_sso_member_addresses[name]] | holdfast.sso.client_addresses %}
      hostssl replication {{ _sso_database_replicator }} {{ address }} cert map={{ _sso_database_replication_map }}
      hostssl postgres {{ _sso_database_replicator }} {{ address }} cert map={{ _sso_database_replication_map }}
      {% endfor %}
      {% endfor %}
      host replication all all reject
      host all {{ _sso_database_replicator }} all reject
  notify: Check and reload PostgreSQL

- name: Write the settings of our tools
  ansible.builtin.template:
    src: sso-database.json.j2
    dest: /etc/holdfast/sso-database.json
    owner: root
    group: root
    mode: "0644"
  vars:
    _sso_tool_settings:
      name: "{{ inventory_hostname }}"
      address: "{{ _sso_database_floating }}"
      members: "{{ _sso_member_addresses }}"
      size: "{{ _sso_database_members | length }}"
      port: "{{ sso_database_port | int }}"
      login: "{{ _sso_database_login }}"
      binaries: "{{ _sso_database_binaries }}"
      configuration: "{{ _sso_database_configuration }}"
      data: "{{ _sso_database_data }}"

# In a cluster of two, one member may continue alone. In a larger cluster, no member may. The tools must know the new size first.
- name: Wait for another member at each write again, if this was a cluster of two
  ansible.builtin.file:
    path: "{{ _sso_database_configuration }}/conf.d/sso-database-alone.conf"
    state: absent
  when: _sso_database_members | length > 2
  notify: Check and reload PostgreSQL
