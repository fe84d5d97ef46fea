---
# _sso_found_host is what the module host_state has found. The next task refuses for all hosts, so that a shared reason is printed once.
- name: Check the distribution of each host, and the variables of each server
  ansible.builtin.set_fact:
    _sso_os: "{{ _sso_found_host.platform.os }}"
    _sso_is_listed: "{{ sso_may_become_master | bool }}"
    _sso_used_rclone_config: "{{ _sso_rclone_source if _sso_is_server and _sso_snapshot_remotes else '' }}"
    _sso_addresses:
      present: "{{ _sso_found_host.addresses | default({}) }}"
      wanted: "{{ _sso_wanted_addresses if _sso_is_server else {} }}"
    _sso_checked: >-
      {{ '_checks.hosts.check_host' | holdfast.sso._decide(
           found=_sso_found_host, name=inventory_hostname, group_names=group_names, signs_of_set_up=_sso_signs_of_set_up,
           needs_rclone=_sso_snapshot_remotes is truthy, rclone_programs=_sso_rclone_programs,
           installs_prometheus=sso_monitoring_install | default(true) | bool, has_selinux_choice=sso_manage_selinux is defined,
           engine=sso_database_engine, firewalld_zone=sso_firewalld_zone) }}
    _sso_server_errors: >-
      {{ '_checks.server_settings.server_errors' | holdfast.sso._decide(
           name=inventory_hostname,
           groups=groups, platform=_sso_found_host.platform, address=sso_address, listen=sso_listen, topology=sso_topology, promotion=sso_promotion,
           engine=sso_database_engine, database_host=_sso_database_host, database_url=sso_database_url | default(''),
           database_ansible_host=hostvars[groups['sso_database'] | default([]) | first | default(inventory_hostname)].ansible_host | default(''),
           page_listen=sso_page_listen, local_api_listen=sso_local_api_listen, cache_max_age=sso_sealed_cache_max_age,
           offline_max_age=sso_offline_max_age, sealing_provider=sso_sealing_provider, token_module=sso_sealing_token_module | default(''),
           token_label=sso_sealing_token_label | default(''), rclone_config=_sso_rclone_source if _sso_snapshot_remotes else '')
         + '_checks.addresses.port_errors' | holdfast.sso._decide(
             name=inventory_hostname, present=_sso_found_host.addresses | default({}), wanted=_sso_wanted_addresses)
         if _sso_is_server and 'user' in _sso_found_host.platform else [] }}
