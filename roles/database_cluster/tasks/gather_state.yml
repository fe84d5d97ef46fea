---
- name: Check whether Pacemaker runs the database, and whether this member is new, banned, on standby, or its restart was interrupted
  ansible.builtin.command:
    argv: [/usr/sbin/cibadmin, --query, --xpath, "{{ _sso_paths | join('|') }}"]
  vars:
    _sso_paths:
      - //primitive[@id='sso-database']
      - //rsc_location[@id='sso-database-clone-on-{{ inventory_hostname }}'][@score='-INFINITY']
      - //rsc_location[starts-with(@id, 'cli-ban-sso-database')][@node='{{ inventory_hostname }}'][not(@role='Promoted' or @role='Master')]
      - //node_state[@uname='{{ inventory_hostname }}']//nvpair[@name='{{ _sso_restart_mark }}']
      - /cib[.//primitive[@id='sso-database']]//*[@uname='{{ inventory_hostname }}']//nvpair[@name='standby']
  register: __sso_in_cib
  check_mode: false
  changed_when: false
  # 105 means that the element does not exist. In check mode on a clean host, Pacemaker is not installed yet.
  failed_when: __sso_in_cib.rc | default(2) not in [0, 105] and not ansible_check_mode
