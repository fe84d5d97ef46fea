---
# Runs a file of the user. _sso_password_errors then has the reason for its failure under the name of the attempt, or an empty text.
- name: Run the tasks without showing the values
  block:
    - name: Run {{ _sso_password_attempt.file }}
      ansible.builtin.include_tasks:
        file: "{{ _sso_password_files[_sso_password_attempt.file] }}"
        apply:
          no_log: true
          diff: false
      vars:
        sso_values: "{{ __sso_password_values[_sso_password_attempt.use] }}"
        sso_current: "{{ __sso_password_values.current }}"

    - name: Note that they have passed
      ansible.builtin.set_fact:
        _sso_password_errors: "{{ _sso_password_errors | combine({_sso_password_attempt.name: ''}) }}"
  rescue:
    - name: Note why they have failed
      ansible.builtin.set_fact:
        _sso_password_errors: >-
          {{ _sso_password_errors | combine({_sso_password_attempt.name: '_store.password.describe_failure' | holdfast.sso._decide(
               task=ansible_failed_task.name or ansible_failed_task.action, result=ansible_failed_result, hidden=__sso_password_values.hidden)}) }}
