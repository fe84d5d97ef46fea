---
# After each task, the target has the current or the pending value, and both are stored.
# The account whose password changes now was in use until the previous change.
- name: Wait until nobody uses the other account
  ansible.builtin.include_tasks: ask_readers.yml
  vars: {_sso_password_question: other_account}
  when: _sso_password.waits_for_other_account

# A mistake in the test must show before the target is changed.
- name: Check that the current value logs in
  when: _sso_password.must_test_current
  block:
    - name: Read the current values
      ansible.builtin.import_tasks: read.yml

    - name: Log in with the current value
      ansible.builtin.import_tasks: attempt.yml
      vars:
        _sso_password_attempt: {name: current, file: sso_test, use: current}

    - name: Refuse a test that fails before the change
      holdfast.sso._refuse: &refusal
        heading: "{{ _sso_password.refusal.heading }}"
        reasons: "{{ _sso_password.refusal.reasons }}"

- name: Claim a pending value, and wait until a second host has it
  holdfast.sso._password_step:
    step: claim
  become: true
  delegate_to: "{{ _sso_password_server }}"

- name: Read the current and the pending values
  ansible.builtin.import_tasks: read.yml

# A new value cannot be in the target yet, and a failed login counts towards a lockout.
- name: Find out whether the target has the pending value already
  ansible.builtin.include_tasks: attempt.yml
  vars:
    _sso_password_attempt: {name: earlier, file: sso_test, use: pending}
  when: _sso_password.may_be_in_target

# Only the test says that the target has the value, so it must be able to fail.
- name: Check that a wrong password does not log in
  ansible.builtin.include_tasks: attempt.yml
  vars:
    _sso_password_attempt: {name: wrong, file: sso_test, use: wrong}
  when: _sso_password.logs_in

- name: Check that the pending value fits into each delivery
  ansible.builtin.include_tasks: ask_readers.yml
  vars: {_sso_password_question: fit}
  when: _sso_password.must_check_fit

- name: Give the target the pending value
  ansible.builtin.include_tasks: attempt.yml
  vars:
    _sso_password_attempt: {name: apply, file: sso_apply, use: pending}
  when: _sso_password.must_apply

- name: Log in with the pending value
  ansible.builtin.include_tasks: attempt.yml
  vars:
    _sso_password_attempt: {name: new, file: sso_test, use: pending}
  when: _sso_password.is_applied

- name: Find out whether the current value still logs in
  ansible.builtin.include_tasks: attempt.yml
  vars:
    _sso_password_attempt: {name: old, file: sso_test, use: current}
  when: not _sso_password.logs_in

- name: Keep the value pending unless the tests allow the last step
  holdfast.sso._refuse: *refusal

- name: In Holdfast, {{ _sso_password.last_step }}
  holdfast.sso._password_step:
    step: "{{ _sso_password.last_step }}"
  become: true
  delegate_to: "{{ _sso_password_server }}"
  ignore_unreachable: true
  ignore_errors: true  # noqa: ignore-errors  the next tasks try again, and fail if that fails too

- name: Try again if that server has failed
  when: not _sso_password.finished_at
  block:
    - name: Choose an SSO server again
      ansible.builtin.import_tasks: choose_server.yml

    - name: On that server, {{ _sso_password.last_step }}
      holdfast.sso._password_step:
        step: "{{ _sso_password.last_step }}"
      become: true
      delegate_to: "{{ _sso_password_server }}"
