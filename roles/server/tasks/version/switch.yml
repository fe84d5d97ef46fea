---
- name: Make this version the current one
  ansible.builtin.command:
    argv: [sh, -c, "{{ lookup('ansible.builtin.template', 'switch.sh.j2') }}"]
  changed_when: not _sso_is_scratch
