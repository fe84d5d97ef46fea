---
# Updates only this server's certificate, and the CAs with which it checks other certificates. ssod reads them without a restart.
- name: Give this server a certificate
  ansible.builtin.import_role:
    name: holdfast.sso.pki
    public: false
    rolespec_validate: false  # its task checks the variables

- name: Tell every server which keys ssod uses
  ansible.builtin.include_tasks: server_keys.yml
  when: _sso_certificate.lists_server_keys

- name: Make ssod read its new certificate
  holdfast.sso._ssod_service:
    state: reloaded

- name: Wait until ssod shows the present certificate
  holdfast.sso.server_info:
    caller: "{{ sso_operator }}"
  become: true
  register: __sso_shown
  until:
    - __sso_shown.server.certificate.serial == _sso_certificate.serial
    - __sso_shown.server.certificate.authorities == _sso_certificate.authorities
  retries: 20
  delay: 1
  when: _sso_certificate.serial != ''

# This command opens a new connection with the certificate on the disk. The open connections of ssod may still use the old one.
- name: Check that this server and the SSO database accept each other's certificates
  ansible.builtin.command:
    argv: [/usr/sbin/runuser, -u, "{{ _sso_user }}", --, "{{ _sso_ssoctl }}", database, migrate, --check, --config, "{{ _sso_config }}"]
  changed_when: false
  when: not ansible_check_mode
