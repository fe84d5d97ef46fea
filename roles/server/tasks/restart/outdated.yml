---
# To decide what to restart, look at what is running, not at what this run has changed. After an interrupted run, a restart may still be
# needed.
- name: Check whether ssod runs with the installed version and configuration
  ansible.builtin.import_tasks: ../gather_state.yml

- name: Make ssod read its new certificate, or start to check rights
  ansible.builtin.systemd_service:
    name: ssod.service
    state: reloaded
  when: __sso_state.host.unit.is_active and 'reload' in __sso_state.host.unit.stale and inventory_hostname not in _sso_outdated

- name: Restart ssod if it runs another version or configuration
  ansible.builtin.include_tasks: in_order.yml
  when: _sso_outdated | length > 0
