---
# roles/server/meta/argument_specs.yml declares these variables.
sso_wheelhouse: "{{ lookup('ansible.builtin.env', 'HOME') }}/.cache/holdfast/wheelhouse"
sso_wheelhouse_python: "{{ ansible_playbook_python }}"
sso_address: "{{ ansible_host | default(inventory_hostname) | holdfast.sso.host_port(sso_port | int) }}"
# A host name may have IPv4 and IPv6 addresses, and [::] accepts both.
sso_listen: "{{ '0.0.0.0' if sso_address is match('[0-9.]+:[0-9]+$') else '[::]' }}:{{ sso_port | int }}"
sso_may_become_master: >-
  {{ inventory_hostname in groups['sso_master'] | default([]) + groups['sso_standbys'] | default([]) + groups['sso_cluster'] | default([])
     or groups['sso_servers'] | default([]) | length == 1 }}
sso_database_engine: "{{ 'postgresql' if groups['sso_database'] | default([]) else 'sqlite' }}"
sso_database_host: ""
sso_control_dir: "{{ lookup('ansible.builtin.env', 'HOME') }}/.config/holdfast/{{ sso_environment }}"
sso_snapshot_rclone_config: "{{ sso_control_dir }}/rclone.conf"

# scripts/reference generates the rest of this file from the argument specifications.
sso_operator: root
sso_topology: standby_promotion
sso_promotion: manual
sso_takeover_after: 10
sso_adopt_rights: false
sso_install_from: wheelhouse
sso_wheelhouse_archive: ""
sso_distribution: ""
sso_check_ports: true
sso_firewalld_zone: ""
sso_port: 7443
sso_database_port: 5432
sso_sealing_provider: systemd-creds
sso_sealing_with_key: auto
sso_sealing_token_key: "holdfast {{ inventory_hostname }}"
sso_sealing_token_groups: []
sso_sealing_token_paths: []
sso_sealed_cache_max_age: "0"
sso_offline_max_age: 30d
sso_refresh_interval: 60
sso_encrypt_while_detached: refuse
sso_administrators: ["group:sso-admins"]
sso_affiliate_administrators: []
sso_auditors: []
sso_audit_journal: changes
sso_audit_keep_days: 365
sso_alert_runbooks: "https://example.com/runbooks"
sso_alert_master_lost_seconds: 15
sso_alert_certificate_days: 21
sso_alert_secret_days: 365
sso_alert_snapshot_seconds: 900
sso_snapshots: true
sso_snapshot_places: []
sso_snapshot_interval: 120
sso_snapshot_keep_last: 10
sso_snapshot_keep_daily: 7
sso_page_listen: ""
sso_local_api_listen: ""
sso_environment: default
