---
_sso_password_files:
  sso_apply: "{{ sso_apply | holdfast.sso.full_path }}"
  sso_test: "{{ sso_test | holdfast.sso.full_path }}"
_sso_password_accounts: "{{ sso_accounts | holdfast.sso.as_list }}"
_sso_password_unchecked: "{{ sso_unchecked_hosts | holdfast.sso.as_list }}"
_sso_password_discards: "{{ sso_discard | bool }}"
_sso_password_unfinished: "the change of {{ sso_entry }} is not complete. Logins may fail until you run this with -e sso_resume=true"
# How long the run waits for the deliveries of all hosts after a change (seconds).
_sso_password_delivery_seconds: 120

# Short names for the results of tasks.
_sso_password_server: "{{ __sso_password_servers.results[-1]._sso_password_host }}"
_sso_password_hosts: "{{ _sso_password_readers.hosts }}"
_sso_password_logs_in: "{{ '' in [_sso_password_errors.earlier | default(none), _sso_password_errors.new | default(none)] }}"
