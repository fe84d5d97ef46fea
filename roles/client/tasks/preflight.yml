---
- name: Read the distribution of this host, and which files of this role it has
  holdfast.sso.host_state:
    read:
      listed: ["{{ _sso_client_config }}", "{{ _sso_client_unit }}", /etc/ssod/ssod.toml]
    distribution: "{{ sso_distribution | default('') }}"
  register: __sso_client

- name: Check that the group for ssoctl exists
  ansible.builtin.command:
    argv: [getent, group, "{{ sso_client_group }}"]
  register: __sso_client_group
  check_mode: false
  changed_when: false
  failed_when: false  # the refusal below reports it
  when: sso_client_group != 'root'

- name: Check this host and its deliveries
  ansible.builtin.set_fact:
    _sso_client_checked: >-
      {{ '_client.checks.check_client' | holdfast.sso._decide(
           name=inventory_hostname, groups=groups, platform=__sso_client.host.platform, deliveries=sso_deliveries | holdfast.sso.as_list,
           is_set_up=_sso_client_config in __sso_client.host.files, runs_ssod='/etc/ssod/ssod.toml' in __sso_client.host.files,
           inventory_dir=inventory_dir | default(''), search_path=ansible_search_path, check_mode=ansible_check_mode,
           missing_group=sso_client_group if __sso_client_group.rc | default(0) != 0 else '',
           pki_dir=_sso_client_pki_dir if sso_certificate_source | default('environment_ca') == 'environment_ca' else '') }}

- name: Refuse a host or a delivery that cannot work
  holdfast.sso.refuse:
    heading: refused, and nothing was changed on this host
    reasons: "{{ _sso_client_checked.errors }}"

# With --limit, no earlier play may have run.
- name: Refuse to continue while another run changes the environment
  ansible.builtin.include_role:
    name: holdfast.sso.pki
    tasks_from: lock
