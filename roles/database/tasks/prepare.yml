---
# Does what Debian's package does by itself, and Red Hat's does not.
- name: Make the data directory
  ansible.builtin.command:
    argv: [/usr/sbin/runuser, -u, postgres, --, "{{ _sso_database_binaries }}/initdb", --pgdata, "{{ _sso_cluster.data_directory }}",
           --encoding=UTF8, --locale=C.UTF-8, --auth-local=peer, --auth-host=scram-sha-256]
    chdir: /
    creates: "{{ _sso_cluster.data_directory }}/PG_VERSION"

- name: Prepare the cluster
  when: not (ansible_check_mode and 'data' in __sso_database_state.unprepared)
  block:
    - name: Make the directory for our settings
      ansible.builtin.file:
        path: "{{ _sso_database_configuration }}/conf.d"
        state: directory
        owner: postgres
        group: postgres
        mode: "0700"
      when: "'conf.d' in __sso_database_state.unprepared"

    - name: Make PostgreSQL read that directory
      ansible.builtin.lineinfile:
        path: "{{ _sso_database_configuration }}/postgresql.conf"
        line: include_dir = 'conf.d'
      when: "'conf.d' in __sso_database_state.unprepared"

    - name: Start PostgreSQL at boot
      ansible.builtin.systemd_service:
        name: "{{ _sso_database_service }}"
        enabled: true
