---
# This happens before Pacemaker manages the database. Each step also works after an interrupted run.
- name: Refuse to choose between hosts with databases
  holdfast.sso._refuse:
    reasons: >-
      {{ _sso_data.with_databases | join(' and ') }} each have databases, but the
      cluster can have only one set of data. Remove the data that nobody needs (pg_dropcluster, pg_createcluster), and run this again
  run_once: true
  when: _sso_data.with_databases | length > 1

- name: Disable the automatic start of PostgreSQL
  ansible.builtin.copy:
    content: "manual\n"
    dest: "{{ _sso_database_configuration }}/start.conf"
    owner: postgres
    group: postgres
    mode: "0644"

- name: Remove the record that one of two members was alone
  ansible.builtin.file:
    path: "{{ _sso_database_configuration }}/conf.d/sso-database-alone.conf"
    state: absent

- name: Start the first member with the settings of the cluster, and stop the others
  ansible.builtin.systemd_service:
    name: "{{ _sso_database_service }}"
    state: "{{ 'restarted' if inventory_hostname == _sso_data.origin else 'stopped' }}"

- name: Mark the first member's data, which the others will copy
  ansible.builtin.copy:
    content: "{{ sso_environment | default('default') }} {{ lookup('ansible.builtin.password', '/dev/null', length=32, chars=['hexdigits']) }}"
    dest: "{{ _sso_database_data }}/sso-database-cluster"
    force: false
    owner: postgres
    group: postgres
    mode: "0600"
  when: inventory_hostname == _sso_data.origin

- name: Let the other members log in to the first
  ansible.builtin.include_tasks: replicator.yml
  when: inventory_hostname == _sso_data.origin and not ansible_check_mode
  vars:
    # There is no standby yet that could acknowledge a write.
    _sso_database_commit: local

- name: Copy the first member's data to the others
  ansible.builtin.command:
    argv: "{{ _sso_as_postgres + [_sso_database_tool, 'rejoin'] }}"
  register: __sso_copied
  changed_when: "'clone' in __sso_copied.stdout"
  when: inventory_hostname != _sso_data.origin

- name: Stop the first member
  ansible.builtin.systemd_service:
    name: "{{ _sso_database_service }}"
    state: stopped
  when: inventory_hostname == _sso_data.origin

- name: Record that PostgreSQL does not run
  holdfast.sso._database_member:
    runs: false
  when: not ansible_check_mode
