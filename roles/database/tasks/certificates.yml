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

# A removal names its server. After a recovery, a new server may have the name of an old one, so the certificates count.
- name: Close the connections of removed servers
  ansible.builtin.command:
    argv: "{{ _sso_database_psql + ['--port=' ~ _sso_cluster.port, '--set=server=' ~ _sso_ended_name, '--set=serials=' ~ _sso_ended_serials] }}"
    stdin: >-
      SELECT pg_terminate_backend(s.pid) FROM pg_stat_ssl s JOIN pg_stat_activity a USING (pid)
      WHERE a.usename = '{{ _sso_database_role }}'
      AND (s.client_dn LIKE '%CN=' || :'server' OR s.client_serial::text = ANY (string_to_array(:'serials', ',')))
  vars:
    _sso_ended_name: "{{ sso_removed_server | default('', true) }}"
    _sso_ended_serials: "{{ _sso_revoked_certificates | default([]) | map(attribute='serial') | map('int', base=16) | join(',') }}"
  register: __sso_ended
  changed_when: __sso_ended.stdout != ''
  when: (_sso_ended_name != '' or _sso_ended_serials != '') and not ansible_check_mode
