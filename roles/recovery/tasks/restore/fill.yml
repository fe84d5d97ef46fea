---
# Runs on one server.
- name: Install ssod
  ansible.builtin.include_role:
    name: holdfast.sso.server
    tasks_from: install

- name: Write its configuration, with the address of the database
  ansible.builtin.include_role:
    name: holdfast.sso.server
    tasks_from: configure

- name: Fill the SSO database in one transaction, unless an interrupted run has done that
  holdfast.sso._restore_database:
    step: fill
  register: __sso_filled

- name: Restart ssod with the new configuration
  holdfast.sso._ssod_service:
    state: restarted
    force: true
  when: __sso_filled.needs_restart

- name: Restore the master secrets that this server lacks
  holdfast.sso._restore_database:
    step: give_secrets
