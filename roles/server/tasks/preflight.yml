---
- name: Refuse variables that YAML has changed
  holdfast.sso.role_variables:
    hosts: "{{ ansible_play_hosts_all }}"
  run_once: true

- name: Refuse a topology that contradicts itself or the hosts
  ansible.builtin.include_tasks: topology.yml
  # site.yml has done this already, for all hosts of the environment.
  when: __sso_parts is undefined

- name: Refuse contradictions in the inventory
  ansible.builtin.assert:
    that: _sso_faults | length == 0
    fail_msg: "{{ _sso_faults }}"
    quiet: true
  vars:
    _sso_servers: "{{ groups['sso_servers'] | default([]) }}"
    # 1 to 65535
    _sso_port_form: '([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])'
    _sso_host_and_port: '^(\[[0-9A-Fa-f:.]+\]|[^:\s]+):{{ _sso_port_form }}$'
    _sso_own_port: '^(127[.][0-9.]+|\[::1\]):{{ _sso_port_form }}$'
    _sso_faults: "{{ _sso_checks | rejectattr('holds') | map(attribute='else') | list }}"
    _sso_checks:
      - holds: "{{ _sso_servers is contains(inventory_hostname) }}"
        else: "{{ inventory_hostname }} is not in group sso_servers: add it there, or to sso_master or sso_standbys below it"
      - holds: "{{ _sso_own_addresses | length == 0 }}"
        else: "{{ _sso_own_addresses_fault }}"
      - holds: "{{ _sso_python is version('3.11', '>=') }}"
        else: "Python is {{ _sso_python }} on {{ inventory_hostname }}: ssod needs 3.11 or newer (Debian 12)"
      - holds: "{{ ansible_facts['service_mgr'] == 'systemd' }}"
        else: "{{ inventory_hostname }} is not run by systemd, which starts ssod and unseals its key"
      - holds: "{{ sso_database_engine != 'sqlite' or _sso_servers | length <= 1 }}"
        else: >-
          sso_database_engine is sqlite, and group sso_servers has {{ _sso_servers | length }} hosts: SQLite serves one host;
          add a host to group sso_database, or set sso_database_engine to external
      - holds: "{{ sso_database_engine != 'postgresql' or _sso_database_host != '' }}"
        else: "sso_database_engine is postgresql, but group sso_database is empty: add a host, or set sso_database_host"
      - holds: "{{ sso_database_engine != 'external' or sso_database_url | default('', true) != '' }}"
        else: "sso_database_engine is external: set sso_database_url"
      - holds: "{{ sso_database_engine == 'external' or sso_database_url | default('', true) == '' }}"
        else: "sso_database_url is set, but sso_database_engine is {{ sso_database_engine }}: set the engine to external, or remove the URL"
      - holds: "{{ sso_database_url | default('', true) is not match('^[^:]+://[^/@]*:[^/@]*@') }}"
        else: "sso_database_url holds a password: put it into a file on the hosts, and name that in sso_database_password_file"
      - holds: "{{ sso_page_listen | default('', true) == '' or sso_page_listen is match(_sso_own_port) }}"
        else: "sso_page_listen is {{ sso_page_listen }}: the status page is served to the host itself; write 127.0.0.1:PORT, with a port up to 65535"
      - holds: "{{ sso_local_api_listen | default('', true) == '' or sso_local_api_listen is match(_sso_own_port) }}"
        else: "sso_local_api_listen is {{ sso_local_api_listen }}: only programs on the host itself may use it; write 127.0.0.1:PORT, with a port up to 65535"
      - holds: "{{ sso_local_api_listen | default('', true) == '' or sso_local_api_listen != sso_page_listen }}"
        else: "sso_local_api_listen and sso_page_listen are both {{ sso_page_listen }}: use another port for one of them"
      - holds: "{{ [sso_address, sso_listen] | reject('match', _sso_host_and_port) | length == 0 }}"
        else: >-
          sso_address is {{ sso_address }} and sso_listen is {{ sso_listen }}: write HOST:PORT, with a port up to 65535 and an IPv6 address in
          brackets, such as [2001:db8::11]:7443
      - holds: "{{ sso_promotion == 'manual' or sso_topology == 'standby_promotion' }}"
        else: >-
          sso_promotion is {{ sso_promotion }}, and sso_topology is {{ sso_topology }}: Pacemaker replaces the master there; remove sso_promotion
          from the inventory, or set it to manual
      - holds: >-
          {{ sso_sealing_provider != 'pkcs11'
             or (sso_sealing_token_module | default('', true) is abs and sso_sealing_token_label | default('', true) != '') }}
        else: "sso_sealing_provider is pkcs11: name the token's library in sso_sealing_token_module, and its label in sso_sealing_token_label"
      - holds: "{{ sso_sealed_cache_max_age | string is match('^[0-9]+[smhd]?$') and _sso_cache_seconds | int <= 90 * 86400 }}"
        else: "sso_sealed_cache_max_age is {{ sso_sealed_cache_max_age }}: write 0 or a time of up to 90 days, such as 8h or 2d"
      - holds: "{{ not _sso_needs_rclone or _sso_rclone_source is file }}"
        else: >-
          sso_snapshot_places names a remote of rclone, but {{ _sso_rclone_source }} is not on this control node: write it with
          `rclone config --config {{ _sso_rclone_source }}`, or name your file in sso_snapshot_rclone_config
      - holds: "{{ ansible_facts['user_id'] == 'root' }}"
        else: "Ansible is {{ ansible_facts['user_id'] }} on {{ inventory_hostname }}: let it become root (become: true)"
