---
sso_database_engine: "{{ 'postgresql' if groups['sso_database'] | default([]) else 'sqlite' }}"
sso_control_dir: "{{ lookup('ansible.builtin.env', 'HOME') }}/.config/holdfast/{{ sso_environment }}"
sso_backup_dir: "{{ sso_control_dir }}/backup"
sso_backup_passphrase_file: "{{ sso_backup_dir }}/passphrase"
sso_environment_backup_dir: "{{ sso_backup_dir }}/environment"
sso_snapshot_rclone_config: "{{ sso_control_dir }}/rclone.conf"

# scripts/reference generates the rest of this file from the argument specifications.
sso_environment: default
sso_topology: standby_promotion
sso_backup_share_files: []
sso_drill_sample: 100
sso_snapshot: ""
sso_operator: root
sso_recover_principals: {}
sso_newer_rows: auto
sso_replace_database: false
