---
# site.yml skips this, because environment.yml has checked all hosts of the environment.
- name: Refuse variables that YAML has changed
  holdfast.sso.role_variables:
    hosts: "{{ ansible_play_hosts_all }}"
  run_once: true

- name: Check which parts of an environment this host has
  holdfast.sso.host_state:
    read:
      listed: "{{ _sso_checked_files }}"
    distribution: "{{ sso_distribution }}"
  register: __sso_state

- name: Refuse an inventory that contradicts itself, the hosts or the SSO database
  ansible.builtin.import_tasks: check/inventory.yml
  vars:
    _sso_found_host: "{{ __sso_state.host }}"
    _sso_is_server: true
