---
- name: Test the activation without carrying it out
  holdfast.sso.master_server:
    state: active
    # If the master secret must be restored first, test the promotion as if that were done already.
    after_restore: "{{ _sso_promotion.needs_restore }}"
  check_mode: true
  register: __sso_dry_run
  changed_when: false
  # The refusal lists the conditions of ssod together with its own.
  failed_when: __sso_dry_run is failed and __sso_dry_run.problem is not defined
