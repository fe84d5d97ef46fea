---
sso_control_dir: "{{ lookup('ansible.builtin.env', 'HOME') }}/.config/holdfast/{{ sso_environment }}"
sso_pki_dir: "{{ sso_control_dir }}/pki"
sso_program_dir: "{{ sso_control_dir }}/programs"

# scripts/reference generates the rest of this file from the argument specifications.
sso_environment: default
sso_environment_is_new: false
sso_servers_are_lost: false
sso_ca_days: 3650
sso_ca_key_is_lost: false
sso_certificate_source: environment_ca
sso_certificate_renew_days: 30
sso_certificate_names: []
sso_certificate_takes_crl: false
sso_certificate_refused_keys: []
sso_certificate_files_remote: true
sso_certificate_directory: /etc/ssod/tls
sso_certificate_owner: root
sso_certificate_group: ssod
sso_certificate_python: /opt/ssod/current/bin/python
sso_program_request: ""
