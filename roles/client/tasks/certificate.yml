---
# ssoctl reads the certificate for each connection, so no reload is needed.
- name: Make the directories of ssoctl and of the certificate
  ansible.builtin.file:
    path: "{{ item }}"
    state: directory
    owner: root
    group: root
    mode: "0755"
  loop: [/opt/ssod, "{{ _sso_client_tls | dirname }}", "{{ _sso_client_tls }}"]
  when: _sso_client_tls not in _sso_client_files or _sso_client_config not in _sso_client_files

- name: Give this host a certificate that is only for clients
  ansible.builtin.include_role:
    name: holdfast.sso.pki
  vars:
    _sso_control_dir: "{{ _sso_client_directories.control }}"
    _sso_pki_dir: "{{ _sso_client_directories.pki }}"
    sso_certificate_directory: /etc/ssoctl/tls
    sso_certificate_group: "{{ sso_client_group }}"

# A colleague whose folder lacks the copy of this certificate must be able to revoke it, even if this host is stolen.
- name: Keep a copy of a new certificate on the servers
  ansible.builtin.command:
    argv: [/bin/sh, -c, 'test -d /etc/ssod && mkdir -p "${1%/*}" && cat >>"$1"', sh, "{{ _sso_client_copies }}/{{ inventory_hostname | lower }}.pem"]
    stdin: "{{ __sso_signed.certificate }}"
    expand_argument_vars: false
  become: true
  delegate_to: "{{ item }}"
  loop: "{{ '_client.removal.choose_copy_keepers' | holdfast.sso._decide(groups=groups) }}"
  changed_when: true
  failed_when: false  # the control node has a copy too
  ignore_errors: true  # noqa: ignore-errors  # otherwise a dead server would end the play
  ignore_unreachable: true
  when: __sso_signed | default({}) is changed and not ansible_check_mode
