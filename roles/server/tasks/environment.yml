---
# Runs on all hosts of the environment before anything is changed. A host that does not answer is left out of the rest of the run.
- name: Check which hosts answer, their ports, and the state of their servers
  holdfast.sso.host_state:
    read: "{{ _sso_state_to_read | combine(_sso_database_to_read, {'is_database_host': 'sso_database' in group_names}) }}"
    distribution: "{{ sso_distribution }}"
    ports: "{{ _sso_own_ports }}"
  register: __sso_info
  vars:
    _sso_host_is: "{{ 'wanted' if ansible_play_hosts_all | length > 1 else 'needed' }}"

# With --limit, all hosts of the run may be new, although the environment exists.
- name: Ask the hosts that this run leaves out, unless a server has found its environment in the SSO database
  holdfast.sso.host_state:
    read: "{{ _sso_database_to_read | combine({'is_database_host': item in groups['sso_database'] | default([])}) }}"
  delegate_to: "{{ item }}"
  loop: "{{ _sso_other_databases if 'database' in _sso_found_parts else _sso_other_hosts }}"
  loop_control:
    break_when: "'ledger' in __sso_others.host.parts | default([]) and item not in groups['sso_database'] | default([])"
  vars:
    _sso_host_is: wanted
    _sso_found_parts: "{{ _sso_infos.values() | map(attribute='host.parts', default=[]) | flatten }}"
    _sso_has_new_host: "{{ 'new' in _sso_infos.values() | map(attribute='host.rights_check', default='') }}"
    _sso_other_databases: "{{ _sso_other_hosts | intersect(groups['sso_database'] | default([])) if _sso_has_new_host else [] }}"
    _sso_other_hosts: >-
      {{ ['sso_database', 'sso_master', 'sso_standbys', 'sso_cluster', 'sso_servers'] | select('in', groups) | map('extract', groups) | flatten
         | unique | reject('in', ansible_play_hosts_all) }}
  run_once: true
  ignore_unreachable: true
  ignore_errors: true  # otherwise a dead host would end the play
  register: __sso_others

- name: Refuse an inventory that contradicts itself, the hosts or the SSO database
  ansible.builtin.import_tasks: check/inventory.yml
  vars:
    # A restore and a rebuild run site.yml as one of their later steps.
    _sso_refusal_heading: "{{ 'refused' if _sso_leaves_clients_out | default(false) else 'refused, and nothing was changed' }}"
    _sso_found_host: "{{ __sso_info.host }}"
    _sso_is_server: "{{ 'sso_servers' in group_names }}"
    _sso_asked_others: "{{ __sso_others.results | default([]) }}"
    _sso_old_backups: "{{ sso_backup_dir | default(sso_control_dir ~ '/backup') | holdfast.sso.full_path }}"
    _sso_old_ca: "{{ sso_pki_dir | default(sso_control_dir ~ '/pki') | holdfast.sso.full_path }}"
