---
# Updates only the certificate and the CAs of a client that site.yml has set up.
- name: Check whether this host answers
  ansible.builtin.import_tasks: probe.yml

- name: Name a client that keeps its old certificate and CA
  holdfast.sso.refuse:
    reasons: []
    warnings:
      - "the client {{ inventory_hostname }} does not answer, and keeps its certificate and its CA. When it is back, run renew_certificates.yml"
  when: not _sso_client_answers

- name: Renew the certificate
  when: _sso_client_answers
  block:
    - name: Check whether this host is set up
      ansible.builtin.stat:
        path: "{{ _sso_client_config }}"
        get_checksum: false
      register: __sso_client_config

    - name: Give this host a certificate
      ansible.builtin.include_tasks: certificate.yml
      when: __sso_client_config.stat.exists
