---
# An interrupted site.yml may have written ssod.toml for a plain server, and the new master would stop at its next start.
- name: Keep a standby that the inventory lists as a plain server
  ansible.builtin.include_role:
    name: holdfast.sso.server
    tasks_from: standby/allow
    apply:
      delegate_to: "{{ _sso_candidate }}"
      run_once: true
