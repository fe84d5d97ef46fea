---
- name: Refuse a distribution that cannot work
  ansible.builtin.include_role:
    name: holdfast.sso.common
    tasks_from: platform
  when: _sso_os is not defined  # site.yml has checked all hosts

- name: Ask the members for the state of their cluster
  ansible.builtin.import_tasks: members/survey.yml

- name: Refuse what cannot work, and plan the changes of the members
  holdfast.sso._cluster_plan:
  run_once: true
  register: _sso_member_plan

# The role database_cluster checks this too, but site.yml has changed the cluster by then.
- name: Refuse addresses that cannot work for the database
  ansible.builtin.include_role:
    name: holdfast.sso.database_cluster
    tasks_from: addresses
  when:
    - _sso_also_asked is defined  # another playbook may give that role its variables later
    - sso_topology == 'database_cluster' and 'sso_database' in group_names
    - groups['sso_database'] is subset(ansible_play_hosts)

- name: Show the changes of the members
  holdfast.sso._report:
    msg: "{{ _sso_member_plan.steps | map(attribute='text') }}"
  changed_when: ansible_check_mode
  run_once: true
  when: _sso_member_plan.steps is truthy
