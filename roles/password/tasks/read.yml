---
- name: Read the values, and show why if that fails
  block:
    - name: Read the values
      holdfast.sso._password_change:
        entry: "{{ sso_entry }}"
        step: read
        generate: "{{ sso_generate | holdfast.sso.as_list }}"
        claim: "{{ _sso_password.claim or omit }}"
        caller: "{{ hostvars[_sso_password_server].sso_operator | default(sso_operator) }}"
      become: true
      delegate_to: "{{ _sso_password_server }}"
      no_log: true
      register: __sso_password_values
  rescue:
    - name: Refuse to continue without the values
      holdfast.sso._refuse:
        heading: this run has not changed the target
        reasons: "{{ ansible_failed_result.msg }}"
