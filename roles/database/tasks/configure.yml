---
- name: Set TLS, the addresses to listen on, and the number of connections
  ansible.builtin.template:
    src: holdfast.conf.j2
    dest: "{{ _sso_database_file }}"
    owner: postgres
    group: postgres
    mode: "0644"
    validate: "{{ _sso_database_binaries }}/postgres -C ssl_min_protocol_version -D {{ _sso_cluster.data_directory }} -c config_file=%s"
  notify: Check and reload PostgreSQL

- name: Let the SSO servers log in
  ansible.builtin.import_tasks: access.yml
