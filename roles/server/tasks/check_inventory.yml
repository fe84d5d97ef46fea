---
- name: Check the distribution of each host, and the variables of each server
  ansible.builtin.set_fact:
    _sso_os: "{{ _sso_found_host.platform.os }}"
    _sso_checked: "{{ _sso_host_check }}"
    _sso_parts: "{{ _sso_found_host.parts }}"
    _sso_server_errors: >-
      {{ inventory_hostname | holdfast.sso.server_errors(
           groups=groups, platform=_sso_found_host.platform, address=sso_address, listen=sso_listen, topology=sso_topology, promotion=sso_promotion,
           engine=sso_database_engine, database_host=_sso_database_host, database_url=sso_database_url | default(''),
           database_ansible_host=hostvars[groups['sso_database'] | default([]) | first | default(inventory_hostname)].ansible_host | default(''),
           page_listen=sso_page_listen, local_api_listen=sso_local_api_listen, cache_max_age=sso_sealed_cache_max_age,
           offline_max_age=sso_offline_max_age, sealing_provider=sso_sealing_provider, token_module=sso_sealing_token_module | default(''),
           token_label=sso_sealing_token_label | default(''), rclone_config=_sso_rclone_source if _sso_needs_rclone else '')
         if _sso_is_server and 'user' in _sso_found_host.platform else [] }}

# One task refuses for all hosts, so that a reason that they share is printed once.
- name: Refuse an inventory that contradicts itself, the hosts or the SSO database
  holdfast.sso.refuse:
    heading: refused, and nothing was changed
    reasons: "{{ _sso_environment_errors + _sso_hosts | map(attribute='_sso_server_errors') | flatten + _sso_host_errors }}"
    warnings: >-
      {{ _sso_host_warnings + groups | holdfast.sso._new_environment_warnings(parts=_sso_parts_by_host, backup_dir=_sso_old_backups | default('')) }}
  vars:
    _sso_hosts: "{{ ansible_play_hosts | map('extract', hostvars) }}"
    _sso_others: "{{ _sso_asked_others | default([]) | selectattr('host', 'defined') }}"
    _sso_parts_by_host: >-
      {{ dict(ansible_play_hosts | zip(_sso_hosts | map(attribute='_sso_parts')))
         | combine(dict(_sso_others | map(attribute='item') | zip(_sso_others | map(attribute='host.parts')))) }}
    _sso_environment_errors: >-
      {{ groups | holdfast.sso.environment_errors(
           looks=_sso_infos, engine=sso_database_engine, database_address=sso_database_address | default('', true),
           sources=ansible_inventory_sources | default([], true), parts=_sso_parts_by_host,
           silent=_sso_asked_others | default([]) | rejectattr('host', 'defined') | map(attribute='item'), backup_dir=_sso_old_backups | default(''),
           may_be_new=sso_environment_is_new | default(false) | bool, restores_database=_sso_restores_database,
           topologies=dict(ansible_play_hosts | zip(_sso_hosts | map(attribute='sso_topology', default='standby_promotion'))),
           managed=_sso_parts_by_host | dict2items | selectattr('value', 'contains', 'agent') | map(attribute='key')) }}
  run_once: true
