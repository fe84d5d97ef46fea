---
# The control node also needs Python 3.15, for which this file has no key.
requires_ansible: ">=2.22.0"
action_groups:
  sso:
    - application
    - application_config
    - application_config_info
    - application_info
    - credential_mapping
    - credential_mapping_info
    - expiring_info
    - history
    - history_info
    - host_state
    - host_summary
    - master_secret
    - master_secret_backup
    - master_secret_distribution
    - master_secret_info
    - master_secret_restore
    - master_server
    - master_server_info
    - master_state_info
    - rights_adoption
    - server
    - server_info
    - sso_role
    - sso_role_info
    - unit_credential
    - unit_credential_info
