---
- name: Make the login for replication, with the rights for rewinds
  ansible.builtin.command:
    argv: "{{ _sso_database_psql + ['--port=' ~ sso_database_port | int] }}"
    stdin: "{{ lookup('ansible.builtin.template', 'replicator.sql.j2') }}"
  environment:
    PGOPTIONS: "-c synchronous_commit={{ _sso_database_commit | default('on') }} {{ _sso_warning_options }}"
  timeout: "{{ [120, _sso_host.task_seconds] | max }}"  # a write waits for the standbys
  register: __sso_replicator
  failed_when: __sso_replicator is failed or _sso_cancelled_wait in __sso_replicator.stderr
  check_mode: false
  # The output lists what was changed, or in check mode, what would be.
  changed_when: __sso_replicator.stdout != ''
