---
# Runs a file of the user.
- name: Run the tasks without showing the values
  block:
    - name: Run {{ _sso_password_attempt.file }}
      ansible.builtin.include_tasks:
        file: "{{ _sso_password.files[_sso_password_attempt.file] }}"
        apply:
          no_log: true
          diff: false
      vars:
        sso_values: "{{ __sso_password_values[_sso_password_attempt.use] }}"
        sso_current: "{{ __sso_password_values.current }}"

    - name: Note that they have passed
      holdfast.sso._password_progress:
        step: passed
        attempt: "{{ _sso_password_attempt.name }}"
  rescue:
    - name: Note why they have failed
      holdfast.sso._password_progress:
        step: failed
        attempt: "{{ _sso_password_attempt.name }}"
