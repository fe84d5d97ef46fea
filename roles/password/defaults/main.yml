---
# scripts/reference generates the rest of this file from the argument specifications.
sso_entry: ""
sso_apply: ""
sso_test: ""
sso_generate: ["password"]
sso_accounts: []
sso_unchecked_hosts: []
sso_account_field: user
sso_test_current: true
sso_resume: false
sso_discard: false
sso_operator: root
