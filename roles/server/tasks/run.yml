---
- name: Test a new version on the SSO database, before any host switches to it
  holdfast.sso._ssod_schema:
    must_exist: "{{ not _sso_plan.is_new }}"
    only_check: true
  when: not _sso_install.is_current
  any_errors_fatal: true

# The previous version works on the new schema.
- name: Migrate the SSO database
  holdfast.sso._ssod_schema:
    must_exist: "{{ not _sso_plan.is_new }}"
    may_migrate: "{{ not _sso_is_added }}"  # add_server.yml changes nothing for the other servers
  delegate_to: "{{ inventory_hostname }}"
  run_once: true

- name: Start ssod, or reload its certificate
  holdfast.sso._ssod_service:
    state: started
    has_new_files: "{{ __sso_configured.needs_restart or __sso_sealed is changed }}"
    has_new_certificate: "{{ _sso_certificate.is_changed }}"
  register: __sso_service

- name: Restart the servers that run an old version or old settings
  ansible.builtin.include_tasks: restart.yml
  when: _sso_services | map(attribute='needs_restart') is any
