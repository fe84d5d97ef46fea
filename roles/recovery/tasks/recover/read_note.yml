---
- name: Read what was recovered, unless it was reported already
  ansible.builtin.shell: "[ ! -e {{ _sso_recovery_note }} ] || cat {{ _sso_recovery_note }}"
  delegate_to: "{{ _sso_recovered_place }}"
  run_once: true
  register: __sso_recovery_note
  changed_when: false
