---
- name: Write the settings, and let the SSO servers log in by certificate
  holdfast.sso._database:
    steps: [write_settings, allow_servers]
  notify: Check and reload PostgreSQL
