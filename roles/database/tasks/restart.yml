---
- name: Restart PostgreSQL
  block:
    - name: Restart PostgreSQL with the new settings
      ansible.builtin.systemd_service:
        name: "{{ _sso_database_service }}"
        state: restarted
  rescue:
    # systemd's error does not contain the reason, so show its journal and PostgreSQL's log.
    - name: Read why PostgreSQL did not restart
      ansible.builtin.command:
        argv: [journalctl, --no-pager, --output, cat, --lines, "20", --unit, "{{ _sso_database_service }}"]
      register: __sso_restart_journal
      changed_when: false

    - name: Read PostgreSQL's log
      # PostgreSQL may log elsewhere, or in a file for each day.
      ansible.builtin.shell: |
        newest=
        for file in $log; do [ ! -f "$file" ] || [ "$file" -ot "$newest" ] || newest=$file; done
        [ -z "$newest" ] || tail --lines 20 "$newest"
      environment:
        log: "{{ _sso_cluster.log }}"
      register: __sso_restart_log
      changed_when: false

    - name: Report why PostgreSQL did not restart
      holdfast.sso._report:
        msg: "{{ __sso_restart_journal.stdout_lines + __sso_restart_log.stdout_lines }}"

    - name: Start PostgreSQL, unless its settings prevent that
      ansible.builtin.systemd_service:
        name: "{{ _sso_database_service }}"
        state: started
