---
- name: Write back the rotations, revocations, withdrawals and newer rows that the servers have
  ansible.builtin.command:
    argv: [/usr/sbin/runuser, -u, "{{ _sso_restored_operator }}", --, "{{ _sso_ssoctl }}", database, repair, --json,
           --newer-rows, "{{ _sso_restore.newer_rows | default('restore') }}"]
    chdir: /
  delegate_to: "{{ _sso_restored_master }}"
  run_once: true
  register: __sso_written_back
  changed_when: __sso_written_back.stdout is match('[{]') and (__sso_written_back.stdout | from_json).changed
  # The report names the rows that were not written back. The servers must work again first.
  failed_when: __sso_written_back.rc != 0 and 'were not written back' not in __sso_written_back.stderr

- name: Record the result for the report
  ansible.builtin.set_fact:
    _sso_repairs: "{{ _sso_repairs | default([]) + [__sso_written_back.stdout | from_json] }}"
  run_once: true
