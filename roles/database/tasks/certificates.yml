---
# Updates only what depends on the environment's certificates: PostgreSQL's own certificate, the CAs that it trusts, and the servers that
# may log in.
- name: Refuse an inventory that would lock servers out, and find out what PostgreSQL lacks
  holdfast.sso._database_survey:
    scope: certificates
  register: __sso_database_state
  notify: Check and reload PostgreSQL

- name: Make the directory for PostgreSQL's certificate
  holdfast.sso._database:
    steps: "{{ __sso_database_state.first_steps }}"

- name: Give PostgreSQL a certificate
  ansible.builtin.import_tasks: certificate.yml

- name: Let the SSO servers log in, and apply the new files
  ansible.builtin.meta: flush_handlers

- name: Close the connections of removed servers
  holdfast.sso._database:
    steps: [disconnect]
    revoked: "{{ _sso_revoked_certificates | default([]) }}"
