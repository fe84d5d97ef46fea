---
# If a server was removed and is added again, all servers still refuse its old key.
- name: Read the private key on this host
  holdfast.sso._with_python:
    python: "{{ sso_certificate_python }}"
    module: community.crypto.openssl_privatekey_info
    args:
      path: "{{ _sso_certificate_key }}"
  register: __sso_old_key
  failed_when: false  # there may be none yet

- name: Remove a refused private key
  ansible.builtin.file:
    path: "{{ _sso_certificate_key }}"
    state: absent
  vars:
    _sso_old_key: "{{ (__sso_old_key.public_key_fingerprints | default({})).sha256 | default('') | replace(':', '') }}"
  when: sso_certificate_refused_keys | holdfast.sso.as_list | intersect([_sso_old_key, 'all']) is truthy

- name: Make this host's key and certificate
  ansible.builtin.import_tasks: certificate.yml
