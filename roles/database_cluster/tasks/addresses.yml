---
- name: Record the address at which the others reach this member
  ansible.builtin.set_fact:
    _sso_member_address: "{{ sso_database_member_address }}"

- name: Look up the addresses of the database, and try the new ones
  holdfast.sso._cluster_info:
    addresses: "{{ _sso_database_questions.addresses }}"
    ports: "{{ _sso_database_questions.ports }}"
  vars:
    _sso_database_questions: >-
      {{ '_cluster.addresses.plan_database_questions' | holdfast.sso._decide(
           addresses=_sso_member_addresses, port=sso_database_port | default(5432) | int, floating=sso_database_address | default('', true),
           checks_ports=sso_check_ports | default(true) | bool) }}
  register: __sso_addresses
  any_errors_fatal: true

- name: Refuse an address of the database that cannot work
  holdfast.sso._refuse:
    reasons: >-
      {{ '_cluster.addresses.database_errors' | holdfast.sso._decide(
           addresses=_sso_member_addresses, hostvars=hostvars, floating=sso_database_address | default('', true), interface=sso_cluster_interface) }}
  run_once: true
