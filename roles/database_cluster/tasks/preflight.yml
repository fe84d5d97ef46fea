---
- name: Refuse a database cluster that cannot work, and list every reason
  holdfast.sso._refuse:
    reasons: "{{ '_database.refusals.cluster_errors' | holdfast.sso._decide(groups=groups, address=sso_database_address, reached=ansible_play_hosts) }}"
  # The inventory is the same for all members, so one of them reports it.
  run_once: true
