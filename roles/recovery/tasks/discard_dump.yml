---
# Runs after a failure, which Ansible has printed. A dump cannot be recovered without a backup of the master secret that opens it.
- name: Remove the dump from the control node
  holdfast.sso.environment_backup:
    act: discard
    directory: "{{ _sso_dumped.__sso_dump.directory }}"
    engine: "{{ sso_database_engine }}"

- name: Report that no dump was kept
  holdfast.sso._refuse:
    heading: no dump was kept
    reasons: the failure above says why
