---
- name: Install Corosync, Pacemaker and the fence agents, without starting anything
  holdfast.sso._cluster_packages:
  register: __sso_cluster_packages

- name: Open the port of Corosync in firewalld
  holdfast.sso.firewalld_service:
    name: holdfast-corosync
    ports: [5405/udp]
    zone: "{{ sso_firewalld_zone }}"
  when: sso_firewalld_zone | default('', true) != ''
