---
# Prometheus and Alertmanager read the certificate for each connection, so no reload is needed.
- name: Give this host a certificate, and the CAs for checking the SSO servers
  ansible.builtin.include_role:
    name: holdfast.sso.pki
  vars:
    sso_certificate_directory: "{{ _sso_monitoring_tls }}"
    sso_certificate_owner: "{{ _sso_monitoring_user }}"
    sso_certificate_group: "{{ _sso_monitoring_user }}"
    sso_certificate_python: /usr/bin/python3
    _sso_renewal:
      # A host may monitor several environments, each with its own directory.
      service: "prometheus-{{ (_sso_monitoring_tls | hash('sha256'))[:8] }}"
