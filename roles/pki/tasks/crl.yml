---
- name: Read the environment's state, unless the playbook has done that
  ansible.builtin.include_tasks: open.yml
  vars:
    _sso_needs: both
  when: _sso_has_state is undefined

# PostgreSQL needs a list for each trusted CA. SSO servers read the revoked certificates from the SSO database.
- name: List the revoked certificates, for PostgreSQL
  holdfast.sso._ca:
    act: revoke  # those in _sso_revoked_certificates, from the module server_info
  run_once: true

- name: Store it on the servers
  ansible.builtin.import_tasks: store.yml
