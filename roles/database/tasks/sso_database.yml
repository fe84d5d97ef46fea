---
- name: Make the SSO database and its owner
  become: true
  become_user: postgres
  vars:
    # Otherwise Ansible would create a directory in PostgreSQL's home.
    ansible_remote_tmp: /tmp
    ansible_become_user: postgres
    ansible_python_interpreter: /usr/bin/python3
  # Remove limits that others may have set for every login.
  environment:
    PGOPTIONS: -c statement_timeout=0 -c default_transaction_read_only=off
  block:
    - name: Make the role that owns the SSO database, without any other right
      community.postgresql.postgresql_user:
        name: "{{ _sso_database_role }}"
        role_attr_flags: LOGIN,NOSUPERUSER,NOCREATEDB,NOCREATEROLE,NOREPLICATION,NOBYPASSRLS
        configuration: "{{ _sso_database_session }}"
        login_port: "{{ sso_database_port }}"

    - name: Make the SSO database
      community.postgresql.postgresql_db:
        name: "{{ _sso_database }}"
        owner: "{{ _sso_database_role }}"
        encoding: UTF8
        template: template0
        lc_collate: "{{ _sso_database_locale }}"
        lc_ctype: "{{ _sso_database_locale }}"
        locale_provider: "{{ 'libc' if _sso_database_locale else '' }}"  # with ICU, lc_collate would not decide the order
        login_port: "{{ sso_database_port }}"
      register: __sso_database

    - name: Keep other roles of this PostgreSQL out of the SSO database
      community.postgresql.postgresql_privs:
        login_db: "{{ _sso_database }}"
        type: database
        privs: ALL
        roles: PUBLIC
        state: absent
        login_port: "{{ sso_database_port }}"
      when: not (ansible_check_mode and __sso_database is changed)
