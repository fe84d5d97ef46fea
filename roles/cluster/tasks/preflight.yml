---
- name: Refuse a distribution that cannot work
  ansible.builtin.include_role:
    name: holdfast.sso.common
    tasks_from: platform
  when: _sso_os is not defined  # site.yml has checked all hosts

- name: Ask the members for the state of their cluster
  ansible.builtin.import_tasks: members/survey.yml

- name: Plan the changes of the members
  ansible.builtin.set_fact:
    _sso_member_plan: >-
      {{ '_cluster.plan.plan_members' | holdfast.sso._decide(
           members=_sso_members, hostvars=hostvars, results=_sso_survey, servers=groups['sso_servers'] | default([]),
           lost=_sso_lost_members | default([])) }}
  run_once: true

- name: Refuse what cannot work, and list every reason
  holdfast.sso._refuse:
    reasons: "{{ _sso_member_plan.errors + (_sso_cluster_errors if _sso_configures_members else []) }}"
  vars:
    # With --limit, site.yml may have only a former member here.
    _sso_configures_members: "{{ _sso_also_asked is not defined or ansible_play_hosts | intersect(_sso_members) is truthy }}"
  run_once: true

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
