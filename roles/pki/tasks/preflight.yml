---
- name: Refuse a host name that cannot be in a certificate, and wrong names of your own certificate files
  ansible.builtin.assert:
    that: _sso_certificate_faults | length == 0
    fail_msg: "{{ _sso_certificate_faults | join('. ') }}"
    quiet: true
  vars:
    _sso_certificate_faults: "{{ _sso_certificate_checks | rejectattr('holds') | map(attribute='else') | list }}"
    _sso_certificate_checks:
      - holds: "{{ inventory_hostname is match(_sso_name_for_certificate) }}"
        else: >-
          {{ inventory_hostname }} is this host's name in the inventory, and so in its certificate: use a DNS name of at most
          64 characters, and put the address into ansible_host
      - holds: >-
          {{ sso_certificate_source != 'files'
             or ('' not in _sso_certificate_pair and sso_certificate_ca_file | default('', true) != '') }}
        else: >-
          sso_certificate_source is "files": set sso_certificate_file, sso_certificate_key_file and sso_certificate_ca_file,
          or leave sso_certificate_source at "environment_ca"
      - holds: >-
          {{ sso_certificate_source != 'files' or _sso_certificate_is_servers or inventory_hostname not in groups['sso_servers'] | default([])
             or _sso_certificate_pair[1] != sso_certificate_key_file | default('') }}
        else: >-
          {{ inventory_hostname }} also runs ssod, and a service with the key of ssod could get the master secret: name a certificate with
          another key in sso_service_certificate_file and sso_service_certificate_key_file. If both have used one key so far, leave that
          key to the service, and give ssod a new one
