---
- name: Give the environment a master
  ansible.builtin.import_tasks: activate.yml

# Do not refuse if the master is part of this run but did not answer. The other hosts continue, and the end of the run names the master.
- name: Refuse to wait for an inactive master that is not part of this run
  ansible.builtin.assert:
    that: _sso_current_master in ansible_play_hosts_all or __sso_environment.environment.master_confirmed_seconds | default(0, true) | float < 15
    fail_msg: >-
      the hosts of this run are configured, but the master {{ _sso_current_master }} is not active. When it is back, or after promote_master.yml
      -e sso_new_master=HOST, run site.yml to check that the hosts have the master secret
    quiet: true
  run_once: true
  when: _sso_current_master is truthy

# Use include_tasks, because imported tasks would need a master to delegate to. In check mode, there may be no master yet.
- name: Give every server the master secret, and check its backup
  when: _sso_current_master is truthy and not _sso_master_is_left_out
  block:
    - name: Make the master secret
      ansible.builtin.include_tasks: secret.yml

    - name: Check the key for snapshots
      ansible.builtin.include_tasks: snapshot_key.yml
      when: _sso_backup_is_kept

    - name: Back up the master secret, and make the key for snapshots
      ansible.builtin.include_tasks: make_backup.yml
      when: not _sso_backup_is_kept or (__sso_snapshot_key.wanted and __sso_snapshot_key.backup != __sso_secret.secret.backup.sha256)

    - name: Check that the copies of the backup are in their places
      ansible.builtin.include_tasks: copies.yml
      vars:
        _sso_wanted_key_id: "{{ __sso_secret.secret.current_key_id }}"
        _sso_counted_sha256: "{{ __sso_secret.secret.backup.sha256 }}"
      when: __sso_backup is undefined and _sso_backup_copies | length > 0

    - name: Check that every server has the master secret
      ansible.builtin.include_tasks: distribute.yml
