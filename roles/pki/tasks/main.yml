---
# In a run of site.yml or renew_certificates.yml, a host gets a new certificate if it has none, or if its certificate
#   * is not from the CA that issues now, is not for the host's key, or has other names or purposes than it needs
#   * ends after its CA
#   * without sso_certificate_days: ends before its CA
#   * with it: lasts longer than that, or ends within sso_certificate_renew_days and before its CA
# certificate_needs_renewal in plugins/plugin_utils/_pki/ca.py decides. If the CA's key is lost, the host keeps its certificate.
- name: Give this host a key, a certificate and the CA
  holdfast.sso._certificate:
  notify: sso certificate changed

- name: Ask the servers first, if this host needs their answer
  ansible.builtin.include_tasks: ask_servers.yml
  when: _sso_certificate.question != ''
