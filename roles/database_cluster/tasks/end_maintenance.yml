---
- name: Make Pacemaker monitor this member again
  ansible.builtin.command:
    argv: [/usr/sbin/crm_attribute, --node, "{{ inventory_hostname }}", --lifetime, reboot, --name, "{{ item }}", --delete]
  loop: [maintenance, "{{ _sso_restart_mark }}"]
  changed_when: true
