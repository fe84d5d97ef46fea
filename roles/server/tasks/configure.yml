---
- name: Give ssod a certificate
  ansible.builtin.import_role:
    name: holdfast.sso.pki
    public: false
    rolespec_validate: false  # its task checks the variables
  vars:
    _sso_predicts_certificate: "{{ _sso_install.is_predicted }}"

- name: With your own CA, tell every server which keys ssod uses
  ansible.builtin.include_tasks: server_keys.yml
  when: _sso_certificate.lists_server_keys

- name: Make the key that seals the keyring
  ansible.builtin.import_tasks: sealing.yml

- name: Prepare the places for snapshots
  ansible.builtin.include_tasks: snapshots.yml
  when: _sso_host.has_snapshot_places  # now, or from an earlier run

# A new setting needs a line in its template, and its variable in meta/argument_specs.yml. scripts/reference then writes its default.
- name: Configure ssod, after a trial of the new settings
  holdfast.sso._ssod_config:
    config: "{{ lookup('ansible.builtin.template', 'ssod.toml.j2') }}"
    unit: "{{ lookup('ansible.builtin.template', 'ssod.service.j2') }}"
    sealing: "{{ lookup('ansible.builtin.template', 'sealing.conf.j2') }}"
    logrotate: "{{ lookup('ansible.builtin.template', 'logrotate.j2') }}"
  register: __sso_configured
