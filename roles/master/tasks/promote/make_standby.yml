---
# The enrolment changes last, so that the next run comes here again after an interruption.
- name: Prove that the backup has the whole keyring, before anything changes
  holdfast.sso._restore:
    backup: "{{ _sso_promotion.backup }}"
    only_check: true
  when:
    - _sso_promotion.needs_restore
    - _sso_promotion.needs_restart or ansible_check_mode

- name: Restart ssod as a standby
  ansible.builtin.include_role:
    name: holdfast.sso.server
    tasks_from: standby/main
  vars:
    _sso_relies_on_master: "{{ _sso_promotion.has_working_master }}"
  when: _sso_promotion.needs_restart

- name: Give the new standby the keyring, a key for snapshots and its enrolment
  when: not ansible_check_mode
  block:
    # If the server has its keyring already, this only proves the passphrase for the key for snapshots.
    - name: Restore the backup
      holdfast.sso._restore:
        backup: "{{ _sso_promotion.backup }}"
        is_optional: "{{ not _sso_promotion.needs_restore }}"
        make_snapshot_key: true
      when: not _sso_promotion.has_working_master

    - name: Copy the master's key for snapshots
      ansible.builtin.import_tasks: snapshot_key.yml
      vars:
        _sso_current_master: "{{ _sso_promotion.old_master or _sso_candidate }}"
        _sso_snapshot_key_takers: ["{{ _sso_candidate }}"]
      ignore_unreachable: true
      ignore_errors: true  # noqa: ignore-errors  # the report says if the key is missing
      when: _sso_promotion.has_working_master

    - name: Enrol the server as a standby
      holdfast.sso._standby_enrolment:
