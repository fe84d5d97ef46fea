---
sso_control_dir: "{{ lookup('ansible.builtin.env', 'HOME') }}/.config/holdfast/{{ sso_environment }}"
sso_backup_dir: "{{ sso_control_dir }}/backup"
sso_backup_passphrase_file: "{{ sso_backup_dir }}/passphrase"
sso_backup_reminder: >-
  {{ _sso_backup_shares.threshold ~ ' of the shares of ' ~ _sso_backup_shares.holders | sort | join(', ') if _sso_backup_shares
     else 'encrypted for ' ~ sso_backup_recipients | holdfast.sso.as_list | length ~ ' recipients' if sso_backup_recipients | holdfast.sso.as_list
     else 'passphrase of environment ' ~ sso_environment ~ ', kept by whoever runs site.yml' }}
sso_event_directory: "{{ lookup('ansible.builtin.env', 'HOME') }}/.config/holdfast/{{ sso_environment }}/events"

# scripts/reference generates the rest of this file from the argument specifications.
sso_environment: default
sso_topology: standby_promotion
sso_cluster_database_resource: sso-database-clone
sso_cluster_promotion_timeout: 60
sso_operator: root
sso_backup_host_dir: /var/backups/ssod
sso_backup_new_passphrase: false
sso_backup_reuse_retired: []
sso_backup_recipients: []
sso_backup_shares: {}
sso_backup_share_files: []
sso_backup_copies: []
sso_distribution_timeout: 10
sso_event_mode: ask
sso_event_grace: 10
sso_event_notify: []
sso_rotate_without: []
sso_rotate_rate: 12000
