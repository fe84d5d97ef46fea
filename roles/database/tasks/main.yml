---
- name: Refuse a play whose hosts do not run together
  holdfast.sso._require_lockstep:
    allow_serial: true
  run_once: true

- name: Refuse what cannot work
  ansible.builtin.import_tasks: preflight.yml

- name: Refuse to listen where the SSO servers would not reach PostgreSQL
  ansible.builtin.include_tasks: check_listener.yml
  when: sso_database_listen != '*'

- name: Install PostgreSQL
  ansible.builtin.import_tasks: install.yml

- name: Prepare a cluster that its package has not prepared
  ansible.builtin.include_tasks: prepare.yml
  when: __sso_database_state.unprepared | default([]) | length > 0

- name: Give PostgreSQL a certificate, its settings and the SSO database
  # In check mode on a clean host, PostgreSQL has no data yet.
  when: __sso_database_state.cluster is not none and not (ansible_check_mode and 'data' in __sso_database_state.unprepared)
  block:
    - name: Give PostgreSQL a certificate
      ansible.builtin.import_tasks: certificate.yml

    - name: Configure PostgreSQL
      ansible.builtin.include_tasks: configure.yml
      when: _sso_database_outdated | length > 0

    - name: Start PostgreSQL
      ansible.builtin.systemd_service:
        name: "{{ _sso_database_service }}"
        state: started
      when: not __sso_database_state.running
      notify: Check and reload PostgreSQL

    - name: Apply the settings
      ansible.builtin.meta: flush_handlers

    - name: Make the SSO database
      ansible.builtin.include_tasks: sso_database.yml
      when:
        - not __sso_database_state.has_database
        - not ansible_check_mode or __sso_database_state.running  # check mode has not started PostgreSQL
