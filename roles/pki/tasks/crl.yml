---
# Writes a CRL (list of revoked certificates) for each CA that is trusted now. _sso_revoked_certificates comes from the module server_info.
# PostgreSQL needs these CRLs. SSO servers read the revoked certificates from the SSO database.
- name: List the revoked certificates, for PostgreSQL
  holdfast.sso.ca:
    act: revoke
    pki_dir: "{{ _sso_pki_dir }}"
    name: "{{ item }}"
    revoked: "{{ _sso_revoked_certificates }}"
    newer_crl: "{{ _sso_newer_crl }}"
  loop: "{{ _sso_ca_trusted }}"
  loop_control:
    label: "{{ item }}.crl"
  run_once: true
  when: sso_certificate_source == 'environment_ca' and not _sso_is_ca_old
