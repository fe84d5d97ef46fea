---
# Gives the new members of a running cluster their copies. Until then, the role cluster keeps Pacemaker away from their PostgreSQL.
- name: Stop the PostgreSQL that the packages have started
  ansible.builtin.systemd_service:
    name: "{{ _sso_database_service }}"
    state: stopped

# The unit goes on if this run is interrupted, and the next run waits for it.
- name: Copy the data of the primary, for up to an hour
  ansible.builtin.shell: |
    systemctl reset-failed sso-database-clone.service 2>/dev/null
    timeout 3600 systemctl start sso-database-clone.service || { journalctl --unit sso-database-clone --lines 8 --output cat; exit 1; }
  register: __sso_cloned
  changed_when: true
  failed_when: false  # the next task reports this, with an explanation

- name: Refuse a member without a copy
  holdfast.sso._refuse:
    heading: "{{ inventory_hostname }} has no copy of the database yet. See `systemctl status sso-database-clone` there, then run this again"
    reasons: "{{ __sso_cloned.stdout_lines or 'its journal is empty' }}"
  when: __sso_cloned.rc != 0
