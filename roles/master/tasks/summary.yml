---
# Runs on all hosts of the environment, at the end of site.yml.
- name: Read the certificates, the snapshots and who is notified
  holdfast.sso.host_summary:
    services: "{{ _sso_certified_services | selectattr('group', 'in', group_names) | items2dict('name', 'directory') }}"
    config: "{{ '/etc/ssod/ssod.toml' if 'sso_servers' in group_names else omit }}"
    alertmanager: >-
      {{ _sso_monitoring_directory ~ '/alertmanager.yml' if 'sso_monitoring' in group_names and sso_monitoring_install | default(true) | bool else omit }}
    try_places: "{{ _sso_has_new_places or _sso_places_changed | default(false) or __sso_made_snapshot_key.changed | default(false) }}"
    caller: "{{ sso_operator if 'sso_servers' in group_names else omit }}"
  become: true
  vars:
    _sso_has_new_places: "{{ _sso_host.has_snapshot_places and __sso_configured.needs_restart | default(false) }}"
    _sso_monitoring_directory: "{{ sso_monitoring_directory | default('/etc/prometheus/holdfast') }}"
    _sso_certified_services:
      - {name: ssod, group: sso_servers, directory: /etc/ssod/tls}
      - {name: PostgreSQL, group: sso_database, directory: /etc/postgresql/tls}
      - {name: Prometheus, group: sso_monitoring, directory: "{{ _sso_monitoring_directory }}/tls"}
  register: __sso_host_summary
