---
# Sets _sso_os for roles that run without site.yml, and refuses what environment.yml would refuse of the hosts' distributions. With
# _sso_tests_ports, it tests the ports too.
- name: Read the distribution of this host
  holdfast.sso.host_state:
    read:
      listed: "{{ _sso_checked_files }}"
    distribution: "{{ sso_distribution }}"
    ports: "{{ _sso_own_ports if _sso_tests_ports else omit }}"
  register: __sso_platform

- name: Check the distribution of this host
  ansible.builtin.set_fact:
    _sso_os: "{{ _sso_found_host.platform.os }}"
    _sso_checked: "{{ _sso_host_check }}"
  vars:
    _sso_found_host: "{{ __sso_platform.host }}"

- name: Refuse a distribution that cannot work, and closed ports
  holdfast.sso.refuse:
    heading: "{{ _sso_heading | default('refused, and nothing was changed') }}"
    reasons: "{{ _sso_host_errors }}"
    warnings: "{{ _sso_host_warnings }}"
  run_once: true
