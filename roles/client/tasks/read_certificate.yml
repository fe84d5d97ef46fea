---
- name: Check whether this host answers
  ansible.builtin.import_tasks: probe.yml
  vars:
    _sso_host_is: optional

- name: Read the certificate of the client
  holdfast.sso._tls_files:
    paths: ["{{ _sso_client_tls }}/server.pem", "{{ _sso_client_unit }}"]
  register: __sso_client_certificate
  when: _sso_client_answers
