---
- name: Start ssod, now and at boot
  ansible.builtin.systemd_service:
    name: ssod.service
    state: started
    enabled: true
    daemon_reload: true
