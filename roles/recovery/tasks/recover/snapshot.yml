---
# Runs on all hosts of the new environment, before anything changes. The first server opens the snapshot, also in check mode. The recovery
# then goes on with the snapshot's dump and backup, from the control node.
- name: Open the snapshot on the first server
  when: inventory_hostname == _sso_recovered_master
  check_mode: false
  block:
    - name: Open the snapshot in a scratch place
      ansible.builtin.import_tasks: proof/snapshot.yml
      vars:
        _sso_opened_source: "{{ _sso_recover_snapshot }}"
        _sso_opened_environment: ""
        _sso_chooses_opener: false  # the variables choose it, as in the later steps and runs
        _sso_kept_in: "{{ '' if ansible_check_mode else _sso_unpacked_dir }}"

    - name: Refuse a snapshot that cannot be recovered
      holdfast.sso._refuse:
        heading: the recovery was refused, and nothing was changed
        reasons: >-
          {{ '_recovery.snapshot_source.snapshot_faults' | holdfast.sso._decide(source=_sso_recover_snapshot, variable='sso_recover_snapshot',
               fetch=__sso_snapshot_fetch, proof=_sso_proof) }}

    - name: Refuse the folder of another environment
      holdfast.sso._refuse:
        heading: the recovery was refused, and nothing was changed
        reasons: >-
          {{ '_folder.environment_id.recovery_folder_errors' | holdfast.sso._decide(
               backup_dir=_sso_backup_dir, environment_id=_sso_proof.proof.environment_id) }}

    - name: Refuse rows without signatures, unless they are to be adopted
      holdfast.sso._refuse:
        heading: the recovery was refused, and nothing was changed
        reasons: "{{ _sso_unsigned_reasons }}"
      when: _sso_proof.proof.unsigned and not _sso_adopts

    - name: Show which snapshot is recovered
      holdfast.sso._report:
        msg: "recovering from {{ _sso_source }}, which has the data of {{ _sso_fetched.taken_at | default('') }}"
      vars:
        _sso_source: "{{ _sso_recover_snapshot if _sso_recover_snapshot | holdfast.sso.full_path is file else _sso_fetched.source | default('') }}"

    # The installation may create some of them, so a missing one is refused only after it.
    - name: Show which groups the servers need
      holdfast.sso._report:
        msg: "each server needs these Unix groups, or other names for them in sso_recover_principals: {{ _sso_groups | join(', ') }}"
      vars:
        _sso_groups: "{{ _sso_proof.proof.principals | select('match', 'group:') | map('regex_replace', '^group:', '') | list }}"
      when: _sso_groups | length > 0

- name: Read the files
  ansible.builtin.import_tasks: recover/read_dump.yml
