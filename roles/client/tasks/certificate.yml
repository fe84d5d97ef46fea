---
# ssoctl reads the certificate for each connection, so no reload is needed.
- name: Make the directories of ssoctl and of the certificate
  ansible.builtin.file:
    path: "{{ item }}"
    state: directory
    owner: root
    group: root
    mode: "0755"
  loop: [/opt/ssod, /etc/ssoctl, /etc/ssoctl/tls]
  when: _sso_client.lacks_directories

- name: Give this host a certificate that is only for clients
  ansible.builtin.include_role:
    name: holdfast.sso.pki
  vars:
    sso_certificate_directory: /etc/ssoctl/tls
    sso_certificate_group: "{{ sso_client_group }}"
