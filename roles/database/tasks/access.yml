---
# The CRL has its own file, so that adding or removing a server changes no other setting.
- name: Make PostgreSQL refuse revoked certificates, once there are any
  ansible.builtin.copy:
    content: "{{ _sso_database_revoked_setting }}"
    dest: "{{ _sso_database_configuration }}/conf.d/holdfast-revoked.conf"
    owner: postgres
    group: postgres
    mode: "0644"
    validate: "{{ _sso_database_binaries }}/postgres -C ssl_crl_file -D {{ _sso_cluster.data_directory }} -c config_file=%s"
  when: _sso_crl_content != ''
  notify: Check and reload PostgreSQL

- name: List the servers that may log in as the database's owner
  ansible.builtin.blockinfile:
    path: "{{ __sso_database_state.paths.ident_file }}"
    marker: "# {mark} holdfast.sso"
    block: "{{ __sso_database_state.blocks.ident_file }}"
  notify: Check and reload PostgreSQL

# The environment's CA must have issued the server's certificate, and pg_ident.conf must list its name. The server may have any address in
# sso_database_allow_from. These lines are first in the file. Two lines that refuse all other access follow them, so that no later line can
# allow a password for this database.
- name: Let SSO servers log in by certificate, and refuse all others
  ansible.builtin.blockinfile:
    path: "{{ __sso_database_state.paths.hba_file }}"
    marker: "# {mark} holdfast.sso"
    insertbefore: BOF
    block: "{{ _sso_database_hba_lines }}"
  notify: Check and reload PostgreSQL
