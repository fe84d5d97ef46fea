---
- name: Install PostgreSQL and what Ansible's modules need
  holdfast.sso._packages:
    names: "{{ __sso_database_state.missing_packages }}"
    manager: "{{ _sso_os.package_manager }}"
  when: __sso_database_state.missing_packages is truthy

- name: Make what the package has not made, and the directory for the certificate
  holdfast.sso._database:
    steps: "{{ __sso_database_state.first_steps }}"
  register: __sso_database_state

- name: Open the port of PostgreSQL in firewalld
  holdfast.sso.firewalld_service:
    name: holdfast-postgresql
    ports: ["{{ sso_database_port | int }}/tcp"]
    zone: "{{ sso_firewalld_zone }}"
  when: sso_firewalld_zone | default('') is truthy
