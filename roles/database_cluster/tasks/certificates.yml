---
# Does the same as tasks/certificates.yml of the role database, but on each member. A member that is down reads the files when it starts.
- name: Check the present state
  ansible.builtin.import_tasks: gather_state.yml

- name: Give PostgreSQL its certificate, and the list of servers that may log in
  ansible.builtin.include_role:
    name: holdfast.sso.database
    tasks_from: certificates
  vars:
    sso_certificate_names: "{{ hostvars[inventory_hostname].sso_certificate_names | default([]) | holdfast.sso.as_list + ['IP:' ~ _sso_database_floating] }}"
