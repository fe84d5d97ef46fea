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

- name: Refuse to restart any server if one would lose its only keyring
  holdfast.sso._refuse:
    reasons: "{{ _sso_services | map(attribute='refusal') }}"
  run_once: true

- name: Restart outdated servers one at a time, the master last
  holdfast.sso._ssod_service:
    state: restarted  # switches the version, and waits until the server works as before
  delegate_to: "{{ item }}"
  loop: "{{ _sso_services | selectattr('needs_restart') | sort(attribute='restart_rank,name') | map(attribute='name') }}"
  loop_control:
    break_when: __sso_restarts is failed or __sso_restarts is unreachable
  run_once: true
  register: __sso_restarts
