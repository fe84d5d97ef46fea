---
# A mistake in the test must show before the target is changed.
- name: Read the current values
  ansible.builtin.import_tasks: read.yml

- name: Log in with the current value
  ansible.builtin.import_tasks: attempt.yml
  vars:
    _sso_password_attempt: {name: current, file: sso_test, use: current}

- name: Refuse a test that fails before the change
  holdfast.sso._refuse:
    heading: "the current value of {{ sso_entry }} does not log in, and nothing was changed"
    reasons:
      - "sso_test: {{ _sso_password_errors.current }}"
      - "Next: correct the test. If the password has expired, or the target does not have it, add -e sso_test_current=false"
  when: _sso_password_errors.current is truthy
