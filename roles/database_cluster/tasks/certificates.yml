---
# Does the same as tasks/certificates.yml of the role database, but on each member. A member that is down reads the files when it starts.
- name: Record that Pacemaker runs this PostgreSQL
  holdfast.sso._database_member:

- name: Check the present state
  ansible.builtin.import_tasks: gather_state.yml

# Only main.yml proves a new address, and gives it to the other members.
- name: Read the address at which the others reach this member
  holdfast.sso._cluster_info:
  register: __sso_addresses

- name: Give PostgreSQL its certificate, and the list of servers that may log in
  ansible.builtin.include_role:
    name: holdfast.sso.database
    tasks_from: certificates
  vars:
    _sso_tools_in_use: "{{ __sso_addresses.member.database }}"
    sso_certificate_names: "{{ _sso_database_names + [_sso_tools_in_use.members[inventory_hostname] | default(sso_database_member_address)] }}"
