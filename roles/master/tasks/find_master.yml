---
- name: Decide what to do
  ansible.builtin.import_tasks: plan.yml
  vars:
    _sso_asked_server: >-
      {{ '_master.plan.server_to_ask' | holdfast.sso._decide(states=_sso_infos | dict2items | selectattr('key', 'in', ansible_play_hosts) | items2dict)
           or inventory_hostname }}

- name: Make what a new environment lacks, and ask the master itself
  ansible.builtin.include_tasks: set_up.yml
  when: __sso_master_plan.needs_setup
