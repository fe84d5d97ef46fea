---
# _sso_made_ca is the name of the CA's files: ca, or ca-new for the next one.
- name: Make the CA, if there is none
  holdfast.sso.ca:
    act: make
    pki_dir: "{{ _sso_pki_dir }}"
    name: "{{ _sso_made_ca | default(_sso_ca_issuer) }}"
    environment: "{{ sso_environment }}"
    days: "{{ sso_ca_days }}"
    replace_expired: "{{ sso_ca_rotate | default('', true) == 'now' }}"
  run_once: true
