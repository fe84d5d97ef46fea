---
- name: Refuse what cannot work
  holdfast.sso._refuse:
    heading: refused, and nothing was changed
    reasons: >-
      {{ '_store.password.variable_errors' | holdfast.sso._decide(entry=sso_entry | string, files=_sso_password_files, accounts=_sso_password_accounts,
           generate=sso_generate | holdfast.sso.as_list, servers=groups['sso_servers'] | default([])) }}

- name: Forget an earlier change
  ansible.builtin.set_fact:
    _sso_password_claim: {}
    _sso_password_errors: {}

- name: Choose an SSO server
  ansible.builtin.import_tasks: choose_server.yml

- name: Check the change
  ansible.builtin.import_tasks: step.yml
  vars:
    _sso_password_step: plan

- name: Keep the plan
  ansible.builtin.set_fact:
    _sso_password_plan: "{{ __sso_password_step }}"
    _sso_password_readers: >-
      {{ '_store.password.find_readers' | holdfast.sso._decide(groups=groups, readers=__sso_password_step.readers, pki_dir=_sso_found.pki,
           program_dir=hostvars[groups['sso_servers'][0]].sso_program_dir | default(_sso_found.control ~ '/programs') | holdfast.sso.full_path) }}
  vars:
    _sso_found: >-
      {{ '_client.checks.find_directories' | holdfast.sso._decide(name=inventory_hostname, servers=groups['sso_servers'], hostvars=hostvars,
           own=dict(sso_control_dir=sso_control_dir | default(''), sso_pki_dir=sso_pki_dir | default(''), sso_environment=sso_environment | default(''))) }}

- name: Name the readers that this run cannot ask
  holdfast.sso._refuse:
    heading: refused, and nothing was changed
    reasons: "{{ _sso_password_verdict.errors }}"
    warnings: "{{ _sso_password_verdict.warnings }}"
  vars:
    _sso_password_verdict: >-
      {{ '_store.password.judge_readers' | holdfast.sso._decide(
           readers=_sso_password_readers, has_accounts=_sso_password_accounts is truthy, accepted=_sso_password_unchecked, units=_sso_password_plan.units,
           is_pending=_sso_password_plan.is_pending) }}
  when: not _sso_password_discards

- name: Change the password
  when: not ansible_check_mode and (_sso_password_plan.is_pending or not _sso_password_discards)
  block:
    - name: Change the password in the target and in Holdfast
      ansible.builtin.include_tasks: change.yml
  always:
    - name: Forget the values
      ansible.builtin.set_fact:
        __sso_password_values: {}  # noqa: var-naming  it replaces a registered result
        ansible_failed_result: {}  # noqa: var-naming

- name: Wait until the deliveries have the new value
  ansible.builtin.include_tasks: confirm_deliveries.yml
  when: _sso_password_hosts is truthy and not ansible_check_mode and not _sso_password_discards

- name: Show the result
  holdfast.sso._report:
    msg: "{{ __sso_password_step.summary }}"
