---
# Updates only what depends on the environment's certificates: PostgreSQL's own certificate, the CAs that it trusts, and the servers that
# may log in.
- name: Refuse an inventory that would lock servers out
  ansible.builtin.include_role:
    name: holdfast.sso.server
    tasks_from: check/groups

- name: Check what this host has
  ansible.builtin.import_tasks: gather_state.yml

- name: Give PostgreSQL a certificate
  ansible.builtin.import_tasks: certificate.yml

- name: Let the SSO servers log in
  ansible.builtin.include_tasks: access.yml
  when: _sso_database_outdated | length > 0

- name: Apply the new settings
  ansible.builtin.meta: flush_handlers

- name: Close the connections of a removed server
  ansible.builtin.command:
    argv: "{{ _sso_database_psql + ['--port=' ~ _sso_cluster.port, '--set=server=' ~ sso_removed_server] }}"
    stdin: >-
      SELECT pg_terminate_backend(s.pid) FROM pg_stat_ssl s JOIN pg_stat_activity a USING (pid)
      WHERE a.usename = '{{ _sso_database_role }}' AND s.client_dn LIKE '%CN=' || :'server'
  register: __sso_ended
  changed_when: __sso_ended.stdout != ''
  when:
    - sso_removed_server | default('', true) != ''
    - not ansible_check_mode
