---
- name: Make the SSO database and its owner, and keep other roles out
  holdfast.sso._database:
    steps: [make_database]
