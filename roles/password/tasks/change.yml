---
# After each task, the target has the current or the pending value, and both are stored.
- name: Wait until nobody uses the other account
  ansible.builtin.include_tasks: wait_for_deliveries.yml
  when: _sso_password_accounts is truthy and not _sso_password_discards

- name: Check that the current value logs in
  ansible.builtin.include_tasks: check_current.yml
  when: sso_test_current | bool and not _sso_password_plan.is_pending

- name: Claim a pending value, and wait until a second host has it
  ansible.builtin.import_tasks: step.yml
  vars:
    _sso_password_step: claim

- name: Keep the claim
  ansible.builtin.set_fact:
    _sso_password_claim: "{{ __sso_password_step.claim }}"

- name: Read the current and the pending values
  ansible.builtin.import_tasks: read.yml

# A new value cannot be in the target yet, and a failed login counts towards a lockout.
- name: Find out whether the target has the pending value already
  ansible.builtin.include_tasks: attempt.yml
  vars:
    _sso_password_attempt: {name: earlier, file: sso_test, use: pending}
  when: __sso_password_step.was_pending and not _sso_password_discards

# Only the test says that the target has the value, so it must be able to fail.
- name: Check that a wrong password does not log in
  ansible.builtin.include_tasks: attempt.yml
  vars:
    _sso_password_attempt: {name: wrong, file: sso_test, use: wrong}
  when: _sso_password_logs_in

- name: Refuse a test that cannot fail
  holdfast.sso._refuse:
    heading: "sso_test passes with a wrong password, so the value of {{ sso_entry }} stays pending"
    reasons: "Next: make the test log in with the password in sso_values, and run this with -e sso_resume=true"
  when: _sso_password_errors.wrong | default(none) == ''

- name: Check that the pending value fits into each delivery
  ansible.builtin.include_tasks: check_deliveries.yml
  when: _sso_password_hosts is truthy and not _sso_password_logs_in and not _sso_password_discards

- name: Give the target the pending value
  ansible.builtin.include_tasks: attempt.yml
  vars:
    _sso_password_attempt: {name: apply, file: sso_apply, use: pending}
  when: not _sso_password_logs_in and not _sso_password_discards

- name: Log in with the pending value
  ansible.builtin.include_tasks: attempt.yml
  vars:
    _sso_password_attempt: {name: new, file: sso_test, use: pending}
  when: _sso_password_errors.apply | default(none) == ''

- name: Find out whether the current value still logs in
  ansible.builtin.include_tasks: attempt.yml
  vars:
    _sso_password_attempt: {name: old, file: sso_test, use: current}
  when: not _sso_password_logs_in

- name: Stop, and keep the pending value
  holdfast.sso._refuse:
    heading: "the change of {{ sso_entry }} is not complete"
    reasons: "{{ '_store.password.failure_reasons' | holdfast.sso._decide(entry=sso_entry, errors=_sso_password_errors, discard=_sso_password_discards) }}"
  when: not _sso_password_logs_in and (_sso_password_errors.old is truthy or not _sso_password_discards)

- name: Make the pending value current, or discard it
  vars:
    _sso_password_step: "{{ 'discard' if _sso_password_discards else 'activate' }}"
  block:
    - name: Ask the same SSO server
      ansible.builtin.import_tasks: step.yml
      ignore_unreachable: true
      ignore_errors: true  # noqa: ignore-errors  the next task asks again, and fails if that fails too

    - name: Choose an SSO server again if that one has failed
      ansible.builtin.include_tasks: "{{ _sso_password_tasks }}"
      loop: "{{ ['choose_server.yml', 'step.yml'] if __sso_password_step is unreachable or __sso_password_step is failed else [] }}"
      loop_control:
        loop_var: _sso_password_tasks
