---
- name: Ask the members for the state of their cluster
  ansible.builtin.import_tasks: members/survey.yml
  vars:
    _sso_also_asked: ["{{ sso_removed_server }}"]

- name: Plan how the server leaves the cluster
  holdfast.sso._cluster_plan:
    scope: removal
  run_once: true
  register:
    _sso_leaving: _task.result.plan
