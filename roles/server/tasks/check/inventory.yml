---
- name: Check the distribution of each host, and the variables of each server
  ansible.builtin.import_tasks: check/host.yml

- name: Test each new address from the hosts that would use it
  holdfast.sso._address_proof:
    may_be_down: true
    changes: "{{ _sso_source_host.changes }}"
    listeners: "{{ _sso_source_host.listeners }}"
  delegate_to: "{{ _sso_source_host.host }}"
  loop: >-
    {{ '_checks.addresses.plan_proofs' | holdfast.sso._decide(
         hosts=ansible_play_hosts, groups=groups, hostvars=hostvars, is_restoring=_sso_restores_database) }}
  loop_control:
    loop_var: _sso_source_host
    label: "{{ _sso_source_host.host }}"
    break_when: __sso_address_proofs.problems | default([]) is truthy
  run_once: true
  timeout: "{{ '_ansible.login.task_timeout' | holdfast.sso._decide(host=_sso_source_host.host, hostvars=hostvars, at_least=120) }}"
  register: __sso_address_proofs
  # One broken client must not stop a fleet. It tests the address again before it uses it.
  failed_when: __sso_address_proofs is failed and _sso_source_host.host in groups['sso_servers']
  vars:
    _sso_host_is: wanted

- name: Refuse an inventory that contradicts itself, the hosts or the SSO database
  holdfast.sso.refuse:
    heading: "{{ _sso_refusal_heading }}"
    reasons: >-
      {{ (_sso_environment_errors or _sso_standby_errors) + _sso_hosts | map(attribute='_sso_server_errors') | flatten + _sso_host_problems.errors
         + '_checks.addresses.list_problems' | holdfast.sso._decide(results=__sso_address_proofs.results | default([])) + _sso_removed_errors }}
    warnings: "{{ _sso_host_problems.warnings }}"
  vars:
    _sso_host_problems: "{{ '_checks.hosts.collect_problems' | holdfast.sso._decide(hosts=ansible_play_hosts, hostvars=hostvars) }}"
    _sso_hosts: "{{ ansible_play_hosts | map('extract', hostvars) }}"
    _sso_others: "{{ _sso_asked_others | default([]) | selectattr('host', 'defined') }}"
    _sso_parts_by_host: >-
      {{ dict(ansible_play_hosts | zip(_sso_hosts | map(attribute='_sso_checked.parts')))
         | combine(dict(_sso_others | map(attribute='item') | zip(_sso_others | map(attribute='host.parts')))) }}
    # A restore has enrolled its new machines before it sets them up.
    _sso_removed_errors: >-
      {{ '_checks.removed_servers.removed_server_errors' | holdfast.sso._decide(
           states=_sso_infos.values() | list + _sso_others, servers=dict(_sso_servers_to_set_up | zip(_sso_servers_to_set_up | map('extract', _sso_infos))),
           is_restoring=_sso_accepts_new_machines)
         + ([] if _sso_accepts_new_machines or _sso_is_restoring is defined else '_checks.removed_servers.rebuilt_server_errors' | holdfast.sso._decide(
              states=_sso_infos.values() | list + _sso_others, servers=_sso_infos, removed=sso_removed_server | default(''))) }}
    _sso_accepts_new_machines: "{{ _sso_restores_database or _sso_lost_members is defined }}"
    _sso_servers_to_set_up: >-
      {{ ansible_play_hosts | select('in', groups['sso_servers'] | default([]))
         | reject('in', [sso_new_server | default(''), sso_returning_server | default('')]) | list }}
    _sso_standby_errors: >-
      {{ [] if _sso_restores_database else '_server.standby.new_standby_errors' | holdfast.sso._decide(
           states=_sso_infos, listed=_sso_hosts | selectattr('_sso_is_listed') | map(attribute='inventory_hostname'),
           servers=groups['sso_servers'], topology=sso_topology) }}
    _sso_environment_errors: >-
      {{ '_checks.environment.environment_errors' | holdfast.sso._decide(
           groups=groups,
           looks=_sso_infos, engine=sso_database_engine, database_address=sso_database_address | default('', true),
           sources=ansible_inventory_sources | default([], true), parts=_sso_parts_by_host, others=_sso_others,
           silent=_sso_asked_others | default([]) | rejectattr('host', 'defined') | map(attribute='item'), backup_dir=_sso_old_backups | default(''),
           pki_dir=_sso_old_ca | default(''),
           may_be_new=sso_environment_is_new | default(false) | bool, restores_database=_sso_restores_database, lost=_sso_lost_members | default([]),
           topologies=dict(ansible_play_hosts | zip(_sso_hosts | map(attribute='sso_topology', default='standby_promotion'))),
           managed=_sso_parts_by_host | dict2items | selectattr('value', 'contains', 'agent') | map(attribute='key')) }}
  run_once: true

- name: Refuse a configuration of rclone that lacks a file, or accepts any SFTP server
  holdfast.sso._rclone_files:
    config: "{{ item }}"
  loop: "{{ ansible_play_hosts | map('extract', hostvars, '_sso_used_rclone_config') | select | unique }}"
  run_once: true
