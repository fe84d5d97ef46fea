---
# Runs only on the control node, and logs in to no host.
- name: Refuse to issue a certificate without the environment's CA
  holdfast.sso._refuse:
    reasons: >-
      sso_certificate_source is "files", so your own CA issues the certificates of this environment: let it issue one for clients, with {{ sso_program }}
      as its first DNS name
  when: sso_certificate_source != 'environment_ca'

- name: Issue a certificate for the program
  holdfast.sso.program_certificate:
    program: "{{ sso_program }}"
    servers: "{{ _sso_certified_groups | map('extract', groups) | select('defined') | flatten | unique }}"
    directory: "{{ sso_program_dir | holdfast.sso.full_path }}/{{ sso_program | lower }}"
    request: "{{ sso_program_request | holdfast.sso.full_path or omit }}"
    pki_dir: "{{ _sso_pki_dir }}"
    issuer: "{{ _sso_ca_issuer }}"
    authorities: "{{ _sso_ca_trusted }}"
    days: "{{ sso_certificate_days | default(0, true) | int or omit }}"
    renew_days: "{{ sso_certificate_renew_days }}"
  register: __sso_program

- name: Say what to do with the certificate
  holdfast.sso._report:
    msg: "{{ _sso_program_before + __sso_program.files + _sso_program_after }}"
  vars:
    _sso_program_before: >-
      {{ (['its earlier key is revoked, so it has a new one'] if __sso_program.replaces_revoked_key else [])
         + (['NOT KNOWN whether its key is revoked: ' ~ __sso_program.unchecked] if __sso_program.unchecked else [])
         + [sso_program | lower ~ ' has a certificate until ' ~ __sso_program.expires_on ~ '. Copy these files to its host:'] }}
    _sso_program_after: >-
      {{ (['client.key is encrypted. To read it: ansible-vault decrypt --output - ' ~ __sso_program.files[0]] if __sso_program.encrypted else [])
         + ['next: give the program access to an application, on any SSO server: ssoctl application users APP --add ' ~ __sso_program.principal,
            'to use ssoctl with it: export SSOD_CLIENT_CONFIG=' ~ __sso_program.files[-1] | quote,
            'later: run this again in the last ' ~ sso_certificate_renew_days | int ~ ' days of the certificate, to renew it'
            if sso_certificate_days | default(0, true) else 'later: run this again when you replace the CA'] }}
  when: not ansible_check_mode
