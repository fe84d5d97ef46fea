---
# In a run of site.yml or renew_certificates.yml, a host gets a new certificate if it has none, or if its certificate
#   * is not from the CA that issues now, is not for the host's key, or has other names or purposes than those below
#   * ends after its CA
#   * without sso_certificate_days: ends before its CA
#   * with it: lasts longer than that, or ends within sso_certificate_renew_days and before its CA
# certificate_needs_renewal in plugins/plugin_utils/_pki/ca.py decides. If the CA's key is lost, the host keeps its certificate.
# rotate_ca.yml renews the CA itself, and issue_certificate.yml the certificate of a program.
#
# Without a signing request, this task only checks, and issues nothing.
- name: Issue on the control node the certificates that are new, changed or about to expire
  holdfast.sso.ca:
    act: issue
    pki_dir: "{{ _sso_pki_dir }}"
    name: "{{ _sso_ca_issuer }}"
    request: "{{ _sso_signing_request }}"
    host: "{{ inventory_hostname }}"
    names: "{{ _sso_certificate_names }}"
    optional_names: ["{{ ansible_host | default(inventory_hostname) }}"]  # each administrator may have another one
    names_in_use: "{{ _sso_names_in_use | default([]) }}"
    for_ssod: "{{ _sso_certificate_service == 'ssod' }}"
    for_client: "{{ _sso_certificate_service == 'client' }}"
    days: "{{ sso_certificate_days | default(0, true) | int or omit }}"
    renew_days: "{{ sso_certificate_renew_days }}"
    found: "{{ __sso_found.stdout }}"
    found_in: "{{ sso_certificate_directory }}"
    trusted: "{{ __sso_control_node.newer_cas if _sso_is_ca_old else _sso_ca_content }}"
    is_folder_old: "{{ _sso_is_ca_old }}"
  register: __sso_signed
