---
# The role common has the defaults of the entry point main.
sso_store_file: "{{ sso_control_dir }}/store.yml"
sso_lines_file: "{{ sso_control_dir }}/imported-variables.txt"
sso_original_accounts: "{{ sso_control_dir }}/accounts.yml"

# scripts/reference generates the rest of this file from the argument specifications.
sso_store_with_rights: false
sso_config: main
sso_prefix: ""
sso_variables: []
sso_source_hosts: all
sso_overwrite: false
sso_original_files: []
sso_original_passphrase_file: ""
sso_original_identity_file: ""
sso_original_options: {}
sso_ca_renew_days: 400
