---
- name: Report
  holdfast.sso._report:
    msg: "{{ lookup('ansible.builtin.template', 'removed.txt.j2') }}"
  run_once: true
