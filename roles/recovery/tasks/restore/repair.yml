---
- name: Write back the rotations, revocations and withdrawn rights that the servers remember
  ansible.builtin.command:
    argv: [runuser, -u, "{{ _sso_restored_operator }}", --, "{{ _sso_ssoctl }}", database, repair, --json]
    chdir: /
  delegate_to: "{{ _sso_restored_master }}"
  run_once: true
  register: __sso_written_back
  changed_when: __sso_written_back.rc == 0 and (__sso_written_back.stdout | from_json).changed
