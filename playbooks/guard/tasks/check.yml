---
- name: Check the inventory, --limit and the required variables
  holdfast.sso._guard:
    playbook: "{{ _sso_playbook }}"
  run_once: true
