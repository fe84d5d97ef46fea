---
# Updates only this server's certificate, and the CAs with which it checks other certificates. ssod reads them without a restart.
- name: Give this server a certificate
  ansible.builtin.include_role:
    name: holdfast.sso.pki
    # A task below compares the certificate that ssod shows with variables of the role pki.
    public: true

- name: Tell every server which keys ssod uses
  ansible.builtin.include_tasks: server_keys.yml
  when: _sso_lists_server_keys

- name: Make ssod read its new certificate
  holdfast.sso._ssod_service:
    state: reloaded

- name: Wait until ssod shows the present certificate
  holdfast.sso.server_info:
    caller: "{{ sso_operator }}"
  become: true
  register: __sso_shown
  until: __sso_shown.server.certificate.serial == _sso_wanted_serial and __sso_shown.server.certificate.authorities == _sso_ca_hashes
  retries: 20
  delay: 1
  vars:
    _sso_wanted_serial: "{{ '%x' | format((__sso_signed.certificate | community.crypto.x509_certificate_info).serial_number) }}"
  when: not ansible_check_mode and sso_certificate_source == 'environment_ca'

# This command opens a new connection with the certificate on the disk. The open connections of ssod may still use the old one.
- name: Check that this server and the SSO database accept each other's certificates
  ansible.builtin.command:
    argv: [/usr/sbin/runuser, -u, "{{ _sso_user }}", --, "{{ _sso_ssoctl }}", database, migrate, --check, --config, "{{ _sso_config }}"]
  changed_when: false
  when: not ansible_check_mode
