---
- name: Check that every server has the master secret
  holdfast.sso.master_secret_distribution:
    # Wait for a lost master only once, in the next task.
    servers: >-
      {{ '_promotion.steps.servers_to_wait_for' | holdfast.sso._decide(
           plan=_sso_promotion, info=__sso_candidate_info, step_down=__sso_step_down) or omit }}
    timeout: "{{ sso_distribution_timeout }}"
  register: __sso_distribution
  failed_when: false  # the master is active already; the report shows servers that lag or do not answer
  changed_when: false
  when: not ansible_check_mode and _sso_promotion.key_id is truthy

- name: Let every server that answers encrypt and decrypt a test value
  holdfast.sso.server_info:
    everywhere: true
    selftest: true
  timeout: "{{ _sso_candidate_timeout }}"
  register: __sso_selftest
  failed_when: false  # the report shows all servers, and then fails if one of them failed
  when: not ansible_check_mode

- name: Check whether a former plain server has a key for snapshots
  holdfast.sso.master_state_info:
  register: __sso_master_state
  failed_when: false  # the report names an ssod that does not answer
  when: _sso_promotion.was_plain and not ansible_check_mode

- name: Report, and fail if a server cannot encrypt or a secret is still missing
  holdfast.sso._report:
    msg: "{{ _sso_report.text }}"
    heading: "{{ _sso_report.heading }}"
    errors: "{{ _sso_report.errors }}"
  vars:
    _sso_report: >-
      {{ '_promotion.report.make_report' | holdfast.sso._decide(
           host=_sso_candidate, variables=hostvars[_sso_candidate], environment=sso_environment | string, servers=groups['sso_servers'],
           plan=_sso_promotion, began=_sso_promotion_began, ended=now().timestamp(), check_mode=ansible_check_mode,
           has_named_backup=sso_restore_file | default('') is truthy, backup=_sso_chosen_backup, info=__sso_candidate_info,
           restore=__sso_restored, step_down=__sso_step_down, activation=__sso_activation, distribution=__sso_distribution,
           selftest=__sso_selftest, master_state=__sso_master_state) }}
