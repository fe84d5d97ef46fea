---
# Restarts PostgreSQL of the member _sso_restarting, which keeps its role.
- name: Restart this member
  when: inventory_hostname == _sso_restarting
  block:
    # The first attribute records that this role has set the second one, `maintenance`. So after an interruption, the next run removes both.
    - name: Make Pacemaker ignore this member
      ansible.builtin.command:
        argv: [/usr/sbin/crm_attribute, --node, "{{ inventory_hostname }}", --lifetime, reboot, --name, "{{ item }}", --update, "true"]
      loop: ["{{ _sso_restart_mark }}", maintenance]
      changed_when: true

    - name: Wait until Pacemaker ignores it
      ansible.builtin.command:
        argv: [/usr/sbin/crm_resource, --wait, --timeout, "60"]
      changed_when: false

    # If a setting such as max_connections was lowered, a standby needs the old value until the WAL shows that the primary uses the new one.
    - name: Wait until PostgreSQL would start with the present configuration
      ansible.builtin.command:
        argv: "{{ _sso_as_postgres + [_sso_database_tool, 'may-restart'] }}"
      register: __sso_startable
      until: __sso_startable is not failed
      retries: 30
      delay: 1
      changed_when: false

    # In Ansible's session, PostgreSQL would end with that session, and at a shutdown before Pacemaker has demoted it.
    - name: Restart PostgreSQL
      ansible.builtin.command:
        argv: [systemd-run, --quiet, --scope, --property=Before=pacemaker.service, --, setpriv, --reuid=postgres, --regid=postgres, --init-groups,
               --reset-env, "{{ _sso_database_binaries }}/pg_ctl", restart, --pgdata, "{{ _sso_database_configuration }}", --mode, fast, --wait]
        chdir: /tmp
      changed_when: true
  always:
    - name: Make Pacemaker monitor this member again
      ansible.builtin.include_tasks: end_maintenance.yml
      when: inventory_hostname == _sso_restarting

- name: Wait until this member is the primary or follows it again
  ansible.builtin.command:
    argv: "{{ _sso_database_psql + ['--port=' ~ sso_database_port | int, '--command', _sso_database_part] }}"
  register: __sso_follows
  until: __sso_follows.stdout | default('') | trim != ''
  retries: 30
  delay: 1
  changed_when: false
  when: inventory_hostname == _sso_restarting
