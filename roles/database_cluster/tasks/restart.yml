---
- name: Move the role of the primary to a member that has everything
  when: inventory_hostname == _sso_restarting and __sso_role.stdout == 'primary'
  block:
    - name: Find the members that follow the primary
      ansible.builtin.command:
        argv: "{{ _sso_database_psql + ['--port=' ~ sso_database_port | int] }}"
        stdin: SELECT application_name FROM pg_stat_replication WHERE state = 'streaming' ORDER BY flush_lsn DESC
      register: __sso_followers
      failed_when: __sso_followers is failed or __sso_followers.stdout == ''
      changed_when: false

    - name: Read the bans
      ansible.builtin.command:
        argv: [/usr/sbin/crm_mon, --output-as=xml]
      register: __sso_bans
      changed_when: false

    - name: Check whether a person has tied the primary to its member
      ansible.builtin.command:
        argv: [/usr/sbin/cibadmin, --query, --xpath, "//rsc_location[@id='cli-prefer-sso-database-clone'][@node='{{ inventory_hostname }}']"]
      register: __sso_tie
      failed_when: __sso_tie.rc not in [0, 105]  # 105: there is none
      changed_when: false

    # A move would end the tie, and the ban of its target. With a tie, or if all are banned, the primary restarts where it is.
    - name: Move the role of primary
      ansible.builtin.command:
        argv: [/usr/sbin/crm_resource, --move, --resource, sso-database-clone, --promoted, --node, "{{ _sso_successors[0] }}",
               --lifetime, PT10M]  # if this run is interrupted, the constraint still expires
      vars:
        _sso_banned: "{{ __sso_bans.stdout | regex_findall('<ban [^>]*resource=\"sso-database(?:-clone)?\" node=\"([^\"]+)\"') }}"
        _sso_successors: "{{ __sso_followers.stdout_lines | reject('in', _sso_banned) }}"
      when: _sso_successors is truthy and __sso_tie.rc != 0
      register: __sso_moved
      changed_when: true

    - name: Wait until it has moved
      ansible.builtin.command:
        argv: [/usr/sbin/crm_resource, --wait, --timeout, "120"]
      changed_when: false
  always:
    # `crm_resource --clear` would also remove the bans that people have set.
    - name: Let the cluster choose again
      ansible.builtin.command:
        argv: [/usr/sbin/cibadmin, --delete, --scope, constraints, --xml-text, '<rsc_location id="cli-prefer-sso-database-clone"/>']
      when: __sso_moved is defined and __sso_moved is not skipped
      changed_when: true

- name: Restart this member
  ansible.builtin.include_tasks: restart_here.yml
