---
# Debian's packages start a cluster of one member. Preflight has checked that it has no resources.
- name: Stop the cluster of one member that Debian's packages start
  ansible.builtin.systemd_service:
    name: "{{ item }}.service"
    state: stopped
  loop: [pacemaker, corosync]

- name: Remove its state
  ansible.builtin.command:
    argv: [find, /var/lib/pacemaker/cib, /var/lib/pacemaker/pengine, -type, f, -print, -delete]
  changed_when: _task.result.stdout != ''
