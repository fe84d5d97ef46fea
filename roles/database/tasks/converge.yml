---
# site.yml begins here, because it has checked all hosts.
- name: Refuse what cannot work, and find out what PostgreSQL lacks
  holdfast.sso._database_survey:
    scope: all
  register: __sso_database_state
  notify: Check and reload PostgreSQL

- name: Install and prepare PostgreSQL
  ansible.builtin.include_tasks: prepare.yml
  when: __sso_database_state.needs_preparation

- name: Give PostgreSQL a certificate
  ansible.builtin.import_tasks: certificate.yml
  when: __sso_database_state.has_data  # check mode has not prepared a clean host

# A handler does this, because a new certificate needs it too.
- name: Write the settings, start PostgreSQL, and make the SSO database
  ansible.builtin.meta: flush_handlers
