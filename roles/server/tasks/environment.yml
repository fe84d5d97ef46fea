---
- name: Refuse variables that YAML has changed
  holdfast.sso._role_variables:
    hosts: "{{ ansible_play_hosts_all }}"
  run_once: true

- name: Refuse an inventory that contradicts itself, the hosts or the SSO database
  ansible.builtin.include_role:
    name: holdfast.sso.common
    tasks_from: check
