---
# The lookups work from 2.16 on. The playbooks and roles refuse a version before 2.19.
requires_ansible: ">=2.16.0"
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
plugin_routing:
  filter:
    addition_faults:
      redirect: holdfast.sso.addition_errors
    ca_goes_on:
      redirect: holdfast.sso.ca_step_is_due
    ca_step_faults:
      redirect: holdfast.sso.ca_step_errors
    environment_faults:
      redirect: holdfast.sso.environment_errors
    fence_faults:
      redirect: holdfast.sso.fence_errors
    fence_question:
      redirect: holdfast.sso.fence_status_input
    lost_master:
      redirect: holdfast.sso.failover_plan
    master_acts:
      redirect: holdfast.sso.master_is_active
    promotion_faults:
      redirect: holdfast.sso.promotion_errors
    recovery_faults:
      redirect: holdfast.sso.recovery_errors
    removal_faults:
      redirect: holdfast.sso.removal_errors
