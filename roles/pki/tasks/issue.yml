---
# Without a signing request, this issues nothing, and only checks whether the host needs a new certificate.
- name: Issue on the control node the certificates that are new, changed or about to expire
  holdfast.sso.ca:
    act: issue
    pki_dir: "{{ _sso_pki_dir }}"
    name: "{{ _sso_ca_issuer }}"
    request: "{{ _sso_signing_request }}"
    host: "{{ inventory_hostname }}"
    names: "{{ _sso_certificate_sans }}"
    for_ssod: "{{ _sso_certificate_is_servers }}"
    days: "{{ sso_certificate_days | default(0, true) | int or omit }}"
    renew_days: "{{ sso_certificate_renew_days }}"
    found: "{{ __sso_found.stdout }}"
    found_in: "{{ sso_certificate_directory }}"
    trusted: "{{ _sso_ca_content }}"
  register: __sso_signed
