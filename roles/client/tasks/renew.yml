---
# Updates only the certificate and the CAs of a client that site.yml has set up.
- name: Check whether this host answers
  ansible.builtin.import_tasks: probe.yml
  vars:
    _sso_host_is: optional

- name: Name a client that keeps its old certificate and CA
  holdfast.sso._refuse:
    reasons: "{{ [__sso_client_probe.msg] if _sso_client_answers else [] }}"
    warnings:
      - "the client {{ inventory_hostname }} does not answer, and keeps its certificate and its CA. When it is back, run renew_certificates.yml"
  when: "'host' not in __sso_client_probe"

- name: Renew the certificate
  ansible.builtin.include_tasks: certificate.yml
  when: _sso_client_config in _sso_client_files
