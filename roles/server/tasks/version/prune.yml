---
- name: Remove old versions, but keep the previous one
  ansible.builtin.command:
    argv: [sh, -c, "{{ lookup('ansible.builtin.template', 'prune.sh.j2') }}"]
  register: __sso_pruned
  changed_when: __sso_pruned.stdout != ''
  check_mode: false
