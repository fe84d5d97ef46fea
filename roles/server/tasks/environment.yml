---
# Runs on all hosts of the environment before anything is changed. A host that does not answer is left out of the rest of the run.
- name: Check which hosts answer, their ports, and the state of their servers
  holdfast.sso.host_state:
    read: "{{ _sso_state_to_read }}"
    distribution: "{{ sso_distribution }}"
    ports: "{{ _sso_own_ports }}"
  register: __sso_info

- name: Refuse an inventory that contradicts itself, the hosts or the SSO database
  ansible.builtin.import_tasks: check_inventory.yml
  vars:
    _sso_found_host: "{{ __sso_info.host }}"
    _sso_is_server: "{{ 'sso_servers' in group_names }}"
