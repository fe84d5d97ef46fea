---
- name: Ask the members for the state of their cluster
  ansible.builtin.import_tasks: members/survey.yml
  vars:
    _sso_also_asked: ["{{ sso_removed_server }}"]

- name: Plan how the server leaves the cluster
  ansible.builtin.set_fact:
    _sso_leaving: >-
      {{ '_cluster.plan.plan_removal' | holdfast.sso._decide(
           name=sso_removed_server, members=_sso_members, results=_sso_survey, is_gone=sso_server_is_gone | default(false) | bool) }}
  run_once: true
