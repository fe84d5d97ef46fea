---
# Runs on all hosts. The master and the standbys list their snapshots, and the server that fills the database tries the copies of the newest.
- name: List the snapshots
  when: inventory_hostname in _sso_restore.snapshot_hosts and sso_snapshot | holdfast.sso.full_path is not file
  vars:
    _sso_sources: >-
      {{ '_recovery.restore_snapshot.snapshot_sources' | holdfast.sso._decide(
           places=sso_snapshot_places | default([]) | holdfast.sso.snapshot_places | map(attribute='path'), wanted=sso_snapshot,
           reads_remotes=inventory_hostname == _sso_restore.server) }}
    _sso_needs_rclone: "{{ _sso_sources | reject('abs') | length > 0 }}"
  block:
    - name: Make sure that there is a suitable ssod
      ansible.builtin.import_tasks: proof/prepare.yml

    - name: Let this host read the remotes of rclone
      ansible.builtin.include_tasks: proof/rclone.yml
      when: _sso_needs_rclone

    - name: List the snapshots on this host and in its places
      ansible.builtin.shell: >-
        PATH=$PATH:{{ _sso_scratch_rclone }} {{ _sso_prover }} snapshot find --json
        {{ '--rclone-config=' ~ _sso_credentials_on_host ~ '/rclone.conf' if _sso_needs_rclone else '' }}
        -- {{ _sso_sources | map('ansible.builtin.quote') | join(' ') }}
      register: __sso_listed
      changed_when: false
      when: _sso_sources | length > 0
  always:
    - name: Remove the scratch place and the keys
      ansible.builtin.import_tasks: proof/clean_up.yml

- name: Choose the snapshot
  ansible.builtin.set_fact:
    _sso_chosen: >-
      {{ '_recovery.restore_snapshot.choose_snapshot' | holdfast.sso._decide(
           found=dict(_sso_listing | map(attribute='inventory_hostname') | zip(_sso_lists)), wanted=sso_snapshot, plan=_sso_restore) }}
    _sso_bad_copies: []
  vars:
    _sso_listing: "{{ _sso_restore.snapshot_hosts | map('extract', hostvars) | selectattr('__sso_listed.stdout', 'defined') }}"
    _sso_lists: "{{ _sso_listing | map(attribute='__sso_listed.stdout') | map('from_json') }}"
  run_once: true

- name: Refuse to guess which snapshot is the right one
  holdfast.sso._refuse:
    heading: the restore was refused, and nothing was changed
    reasons: "{{ _sso_chosen.errors }}"
  run_once: true

- name: Try one copy of the snapshot after the other
  ansible.builtin.include_tasks:
    file: restore/copy.yml
    apply:
      when: _sso_opened_copy is undefined
  loop: "{{ _sso_chosen.copies }}"
  loop_control:
    loop_var: _sso_copy
    label: "{{ _sso_copy.label }}"
  when: inventory_hostname == _sso_restore.server

- name: Refuse a snapshot that has no good copy
  holdfast.sso._refuse:
    heading: the restore was refused, and nothing was changed
    reasons: "{{ _sso_reasons + _sso_chosen.warnings + [_sso_other_key if _sso_reasons | join is search('another passphrase') else _sso_older] }}"
  vars:
    _sso_reasons: "{{ hostvars[_sso_restore.server]._sso_bad_copies }}"
    _sso_other_key: "{{ sso_backup_passphrase_file }} does not open it: name the right file with -e sso_backup_passphrase_file=FILE"
    _sso_older: "{{ 'to use the one before it, add -e sso_snapshot=' ~ _sso_chosen.previous if _sso_chosen.previous and not _sso_lacks_key else '' }}"
    _sso_lacks_key: "{{ _sso_reasons | join is search('sso_backup_share_files') }}"
  run_once: true
  when: hostvars[_sso_restore.server]._sso_opened_copy is undefined

- name: Record what is restored
  ansible.builtin.import_tasks: restore/note.yml
  vars:
    _sso_opened: "{{ hostvars[_sso_restore.server] }}"
    _sso_origin:
      source: "the snapshot {{ _sso_opened._sso_opened_copy }}"
      taken_at: "{{ _sso_opened._sso_proof.manifest.made_at }}"
      warnings: "{{ _sso_opened._sso_bad_copies + _sso_chosen.warnings }}"
      secret: "{{ _sso_restore_dir }}/secret.age"
