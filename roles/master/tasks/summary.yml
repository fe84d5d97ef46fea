---
# Runs on all hosts of the environment, at the end of site.yml.
- name: Read the certificates, the snapshots and who is notified
  holdfast.sso.host_summary:
    services: "{{ _sso_services | selectattr('group', 'in', group_names) | items2dict('name', 'directory') }}"
    config: "{{ '/etc/ssod/ssod.toml' if 'sso_servers' in group_names else omit }}"
    alertmanager: >-
      {{ _sso_monitoring_directory ~ '/alertmanager.yml' if 'sso_monitoring' in group_names and sso_monitoring_install | default(true) | bool else omit }}
    try_places: "{{ _sso_snapshot_settings_changed | default(false) or __sso_made_snapshot_key.changed | default(false) }}"
    caller: "{{ sso_operator if 'sso_servers' in group_names else omit }}"
  become: true
  vars:
    _sso_monitoring_directory: "{{ sso_monitoring_directory | default('/etc/prometheus/holdfast') }}"
    _sso_services:
      - {name: ssod, group: sso_servers, directory: /etc/ssod/tls}
      - {name: PostgreSQL, group: sso_database, directory: /etc/postgresql/tls}
      - {name: Prometheus, group: sso_monitoring, directory: "{{ _sso_monitoring_directory }}/tls"}
  register: __sso_host_summary

- name: Record the summary for the report
  ansible.builtin.set_fact:
    _sso_site_summary: >-
      {{ '_reports.summary.summarize_site' | holdfast.sso._decide(
           reports=dict(_sso_hosts | zip(_sso_hosts | map('extract', hostvars, '__sso_host_summary') | map('default', {}))),
           environment=sso_environment | string, backup_dir=_sso_backup_dir, passphrase_file=_sso_backup_passphrase_file,
           pki_dir=sso_pki_dir | default(sso_control_dir ~ '/pki') | holdfast.sso.full_path,
           rclone_config=sso_snapshot_rclone_config | default(sso_control_dir ~ '/rclone.conf', true) | holdfast.sso.full_path,
           program_dir=sso_program_dir | default(sso_control_dir ~ '/programs') | holdfast.sso.full_path,
           listener_dir=sso_event_directory | holdfast.sso.full_path,
           own_prometheus=_sso_monitors | zip(_sso_monitors | map('extract', hostvars, 'sso_monitoring_install') | map('default', true) | map('bool'))
                          | rejectattr('1') | map('first') | list,
           external_database=sso_database_engine | default('') == 'external', check_mode=ansible_check_mode) }}
  vars:
    _sso_hosts: "{{ ['sso_servers', 'sso_database', 'sso_monitoring'] | select('in', groups) | map('extract', groups) | flatten | unique }}"
    _sso_monitors: "{{ groups['sso_monitoring'] | default([]) }}"
  run_once: true
