---
- name: Decide which of your own certificate files this service gets
  ansible.builtin.set_fact:
    _sso_own_files: >-
      {{ '_pki.own_files.plan_own_files' | holdfast.sso._decide(
           name=inventory_hostname, groups=groups, source=sso_certificate_source, service=_sso_certificate_service,
           pair=[sso_certificate_file | default('', true), sso_certificate_key_file | default('', true)],
           service_pair=[sso_service_certificate_file | default('', true), sso_service_certificate_key_file | default('', true)],
           ca=sso_certificate_ca_file | default('', true), are_remote=sso_certificate_files_remote | bool, address=_sso_certificate_address,
           topology=sso_topology | default(''), database_host=sso_database_host | default('', true),
           database_address=sso_database_address | default('', true)) }}

- name: Refuse a host name that cannot be in a certificate, and wrong names of your own certificate files
  holdfast.sso._refuse:
    reasons: "{{ _sso_own_files.errors }}"
