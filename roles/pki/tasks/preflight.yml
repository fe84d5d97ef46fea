---
- name: Refuse a host name that cannot be in a certificate, and wrong names of your own certificate files
  holdfast.sso.refuse:
    reasons:
      - "{{ [inventory_hostname] | holdfast.sso.certificate_name_errors | join }}"
      - "{{ _sso_missing_files if _sso_are_own and ('' in _sso_certificate_pair or sso_certificate_ca_file | default('', true) == '') else '' }}"
      - "{{ _sso_shared_key if _sso_are_own and _sso_is_beside_ssod and _sso_certificate_pair[1] == sso_certificate_key_file | default('') else '' }}"
  vars:
    _sso_are_own: "{{ sso_certificate_source == 'files' }}"
    _sso_is_beside_ssod: "{{ not _sso_certificate_is_servers and 'sso_servers' in group_names }}"
    _sso_missing_files: >-
      sso_certificate_source is "files": set sso_certificate_file, sso_certificate_key_file and sso_certificate_ca_file,
      or leave sso_certificate_source at "environment_ca"
    _sso_shared_key: >-
      {{ inventory_hostname }} also runs ssod, and a service with the key of ssod could get the master secret: name a certificate with
      another key in sso_service_certificate_file and sso_service_certificate_key_file. If both have used one key so far, leave that
      key to the service, and give ssod a new one
