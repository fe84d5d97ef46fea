---
- name: Read the certificate, the CA and the public key that are on this host
  holdfast.sso._tls_files:
    paths:
      - "{{ sso_certificate_directory }}/server.pem"
      - "{{ sso_certificate_directory }}/ca.pem"
      - "{{ sso_certificate_directory }}/ca-history.json"
      - "{{ sso_certificate_directory }}/revoked.crl"
      - "{{ sso_certificate_directory }}/server-keys"  # the role server needs to know whether it exists
      - "{{ _sso_renewal_files.timer }}"
      - "{{ _sso_certificate_key }}"
  register: __sso_found

# The playbooks have checked the hosts already. Repeat it for people who use this role alone.
- name: Make the CA if there is none, and refuse to replace the CA of another environment or a newer one
  holdfast.sso.control_node:
    environment: "{{ sso_environment }}"
    control_dir: "{{ _sso_control_dir }}"
    pki_dir: "{{ _sso_pki_dir }}"
    authorities: "{{ _sso_ca_trusted }}"
    issuer: "{{ _sso_ca_issuer }}"
    is_compared: "{{ __sso_control_node is defined }}"
    hosts: "{{ ansible_play_hosts }}"
    known: "{{ (__sso_control_node | default({})).known | default([]) }}"
    needs_keys: "{{ not sso_ca_key_is_lost | bool }}"
    make_ca:
      name: "{{ _sso_ca_issuer }}"
      days: "{{ sso_ca_days }}"
      replace_expired: "{{ sso_ca_rotate | default('', true) == 'now' }}"
  run_once: true
