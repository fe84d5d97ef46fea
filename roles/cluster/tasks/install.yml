---
- name: Install Corosync, Pacemaker and the fence agents, without starting anything
  holdfast.sso._packages:
    names: "{{ _sso_cluster_packages }}"
    manager: "{{ _sso_os.package_manager }}"
    start_services: false

- name: Open the port of Corosync in firewalld
  holdfast.sso.firewalld_service:
    name: holdfast-corosync
    ports: [5405/udp]
    zone: "{{ sso_firewalld_zone }}"
  when: sso_firewalld_zone | default('', true) != ''

- name: Check which programs exist
  ansible.builtin.command:
    argv: [ls, /usr/sbin]
  register: __sso_programs
  check_mode: false
  changed_when: false

- name: Refuse a fence agent that no package contains
  holdfast.sso._refuse:
    reasons: >-
      {{ _sso_absent_programs | join(', ') }} is not on {{ inventory_hostname }} after {{ _sso_cluster_packages | join(', ') }} were installed:
      correct sso_fence_agent, or name the package that has it in sso_fence_packages
  when: not ansible_check_mode and _sso_absent_programs | length > 0
