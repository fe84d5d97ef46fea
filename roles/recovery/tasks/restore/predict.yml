---
- name: Show what would be restored
  holdfast.sso._report:
    msg: "{{ lookup('ansible.builtin.template', 'restore.txt.j2') }}"
  changed_when: true
  when: inventory_hostname == _sso_restore.server
