---
_sso_hosts_of_environment: >-
  {{ ['sso_database', 'sso_master', 'sso_standbys', 'sso_cluster', 'sso_servers'] | select('in', groups) | map('extract', groups) | flatten | unique }}
# Only a playbook knows whether nothing was changed before the check.
_sso_refusal_heading: "{{ 'refused, and nothing was changed' if _sso_is_first_play | default(false) else 'refused' }}"
