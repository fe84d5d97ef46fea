---
- name: Make this version the current one if ssod does not run
  ansible.builtin.command:
    argv: [sh, -c, "{{ lookup('ansible.builtin.template', 'switch.sh.j2') }}"]
  changed_when: true
  when: "'stopped' in __sso_running.stdout_lines and not _sso_is_current"

- name: Start ssod, now and at boot
  ansible.builtin.systemd_service:
    name: ssod.service
    state: started
    enabled: true
    daemon_reload: true
  when: "'stopped' in __sso_running.stdout_lines"

- name: Make ssod read its new certificate, or start to check rights
  ansible.builtin.systemd_service:
    name: ssod.service
    state: reloaded
  # If anything else has changed, ssod is restarted instead.
  when: __sso_running.stdout_lines == ['reload']
