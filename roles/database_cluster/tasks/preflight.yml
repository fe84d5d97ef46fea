---
- name: Refuse a database cluster that cannot work, and list every reason
  holdfast.sso.refuse:
    reasons: "{{ _sso_checks | rejectattr('holds') | map(attribute='else') | list }}"
  vars:
    _sso_checks:
      - holds: "{{ _sso_database_members == groups['sso_cluster'] | default([]) | sort }}"
        else: >-
          group sso_database is [{{ _sso_database_members | join(', ') }}] and group sso_cluster is
          [{{ groups['sso_cluster'] | default([]) | sort | join(', ') }}]: in topology database_cluster, both must have the same hosts
      - holds: >-
          {{ (_sso_database_members | length >= 3 and _sso_database_members | length is odd)
             or (_sso_database_members | length == 2 and groups['sso_quorum_device'] | default([]) | length == 1) }}
        else: >-
          group sso_database has {{ _sso_database_members | length }} hosts, and group sso_quorum_device
          {{ groups['sso_quorum_device'] | default([]) | length }}: to lose a host without losing writes, three or five members are
          needed, or two members and a quorum device. Name a host in sso_quorum_device that is not a member, or add a
          member, or use topology "cluster" with one database host
      - holds: "{{ sso_database_address is match('^([0-9.]+|[0-9a-fA-F:]+)/[0-9]+$') }}"
        else: 'sso_database_address is "{{ sso_database_address }}": give an address with its prefix, such as 192.0.2.50/24'
      - holds: "{{ ansible_play_hosts | intersect(_sso_database_members) | sort == _sso_database_members }}"
        else: >-
          this run reaches only {{ ansible_play_hosts | intersect(_sso_database_members) | sort | join(', ') }} of the members
          {{ _sso_database_members | join(', ') }}: run it without --limit, and find out why the others do not answer
  # The inventory is the same for all members, so one of them reports it.
  run_once: true
