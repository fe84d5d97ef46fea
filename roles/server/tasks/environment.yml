---
# Runs on all hosts of the environment before anything is changed. A host that does not answer is left out of the rest of the run.
- name: Check which hosts answer, and the state of their servers
  holdfast.sso.host_state:
  register: __sso_info

- name: Read the type of each host
  ansible.builtin.setup:
    gather_subset: ["!all", "!min", distribution, platform, python, service_mgr, user]

- name: Refuse an inventory that contradicts itself, the hosts or the SSO database
  ansible.builtin.import_tasks: check_inventory.yml
  vars:
    _sso_found_parts: "{{ __sso_info.host.parts }}"
    _sso_is_server: "{{ 'sso_servers' in group_names }}"
