---
- name: Issue a certificate for the program
  holdfast.sso._program_certificate:
    program: "{{ sso_program }}"
    source: "{{ sso_certificate_source }}"
    directory: "{{ sso_program_dir }}"
    request: "{{ sso_program_request or omit }}"
    pki_dir: "{{ _sso_pki_dir }}"
    days: "{{ sso_certificate_days | default(0, true) | int or omit }}"
    renew_days: "{{ sso_certificate_renew_days }}"
