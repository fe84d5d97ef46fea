---
- name: Make sure that the environment's CA is on the control node
  ansible.builtin.import_tasks: authority.yml

- name: Stop installing certificates of your own CA
  ansible.builtin.include_tasks: renewal_remove.yml
  when: _sso_renewal_files.timer in __sso_found.stdout

- name: Check whether this host has the right key, certificate and CA
  ansible.builtin.import_tasks: issue.yml
  vars:
    _sso_signing_request: ""
  # In check mode before the first run, there is no CA, and the host may not have cryptography yet.
  when: _sso_ca_certificate is file

- name: Make this host's key and certificate
  ansible.builtin.include_tasks: certificate.yml
  when:
    - _sso_ca_certificate is file
    - >-
      not __sso_signed.complete or sso_certificate_refused_keys | holdfast.sso.as_list | length > 0
      or '== ' ~ [_sso_certificate_key_mode[1:], sso_certificate_owner, sso_certificate_group, _sso_certificate_key] | join(' ')
         not in __sso_found.stdout_lines

- name: Install the list of revoked certificates, once there is one
  ansible.builtin.copy:
    content: "{{ _sso_crl_content }}"
    dest: "{{ sso_certificate_directory }}/revoked.crl"
    owner: root
    group: root
    mode: "0644"
  when: sso_certificate_takes_crl | bool and _sso_crl_content != ''
  notify: sso certificate changed
