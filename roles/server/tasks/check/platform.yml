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
  ansible.builtin.import_tasks: check/host.yml
  vars:
    _sso_found_host: "{{ __sso_platform.host }}"
    _sso_is_server: false

- name: Refuse a distribution that cannot work, and closed ports
  holdfast.sso.refuse:
    heading: "{{ _sso_refusal_heading }}"
    reasons: "{{ _sso_host_problems.errors }}"
    warnings: "{{ _sso_host_problems.warnings }}"
  vars:
    _sso_host_problems: >-
      {{ '_checks.hosts.collect_problems' | holdfast.sso._decide(
           hosts=ansible_play_batch, hostvars=hostvars, running_servers=_sso_running_servers | default(none),
           database_hosts=groups['sso_database'] | default([]), topology=sso_topology, firewalls_are_open=_sso_firewalls_are_open | default(false)) }}
  run_once: true
