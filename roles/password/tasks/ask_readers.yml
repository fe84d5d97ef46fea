---
- name: Ask each host that may read the value about its deliveries
  holdfast.sso._password_reader:
    question: "{{ _sso_password_question }}"
  become: true
  delegate_to: "{{ _sso_password_host }}"
  loop: "{{ _sso_password.hosts }}"
  loop_control:
    loop_var: _sso_password_host
  register: __sso_password_readers
  ignore_errors: true  # the next task reports it
  ignore_unreachable: true

- name: Stop if a host is locked out, or would be
  holdfast.sso._password_progress:
    step: "{{ _sso_password_question }}"
