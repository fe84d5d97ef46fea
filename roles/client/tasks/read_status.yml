---
- name: Read the state of the deliveries
  ansible.builtin.command:
    argv: ["{{ _sso_client_ssoctl }}", deliver, status, --json, --wait, "{{ _sso_client_wait | default(0) }}"]
  register: __sso_client_read
  check_mode: false
  changed_when: false
  failed_when: false  # the result says what is wrong

- name: Keep the state of the deliveries for the report
  ansible.builtin.set_fact:
    _sso_client_status: "{{ __sso_client_read }}"
