---
- name: Show what is restored
  holdfast.sso._report:
    msg: "{{ lookup('ansible.builtin.template', 'restore.txt.j2') }}"
  changed_when: ansible_check_mode
  when: inventory_hostname == _sso_restore.server
