---
- name: Make PostgreSQL read its files, after they were checked
  holdfast.sso.database_settings:
    data_directory: "{{ _sso_cluster.data_directory }}"
    binaries: "{{ _sso_database_binaries }}"
    file: "{{ _sso_database_file }}"
    settings: "{{ _sso_database_settings }}"
    database: "{{ _sso_database }}"
    state: loaded
  register: __sso_database_loaded
  # A member of a database cluster may be down. Pacemaker starts it.
  when: _sso_database_runs | default(true)
  listen:
    - Check and reload PostgreSQL
    - sso certificate changed

# The members of a cluster are restarted one by one, by the role database_cluster.
- name: Restart PostgreSQL for settings that a reload cannot change
  ansible.builtin.include_tasks: "{{ role_path }}/tasks/restart.yml"
  when:
    - __sso_database_loaded.restart | default([]) | length > 0
    - not _sso_database_is_member
  listen: Check and reload PostgreSQL
