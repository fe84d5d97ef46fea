---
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
    _sso_client_directories: "{{ _sso_client_directories }}"  # the role pki reads them often
    _sso_client_checked: >-
      {{ '_client.checks.check_client' | holdfast.sso._decide(
           name=inventory_hostname, groups=groups, platform=__sso_client_probe.host.platform,
           deliveries=sso_deliveries | default(none) | holdfast.sso.as_list,
           is_set_up=_sso_client_config in _sso_client_files, runs_ssod='/etc/ssod/ssod.toml' in _sso_client_files,
           inventory_dir=inventory_dir | default(''), search_path=ansible_search_path, check_mode=ansible_check_mode,
           missing_group=sso_client_group if __sso_client_group.rc | default(0) != 0 else '',
           pki_dir=_sso_client_directories.pki if sso_certificate_source | default('environment_ca') == 'environment_ca' else '')
         if 'host' in __sso_client_probe else {'errors': [__sso_client_probe.msg]} }}

- name: Refuse a host or a delivery that cannot work
  holdfast.sso._refuse:
    heading: refused, and the deliveries of this host stay as they are
    reasons: "{{ _sso_client_checked.errors }}"
  when: _sso_client_checked.errors is truthy
