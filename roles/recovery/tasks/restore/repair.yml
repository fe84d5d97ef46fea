---
- name: Write back the rotations, revocations, withdrawals and newer rows that the servers have
  holdfast.sso._recovered_environment:
    step: repair
    newer_rows: "{{ _sso_restore.newer_rows | default('restore') }}"
  delegate_to: "{{ _sso_restored_master }}"
  run_once: true
