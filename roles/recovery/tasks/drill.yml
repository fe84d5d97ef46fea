---
# Checks in a temporary place on this host whether the environment could be recovered from its snapshot and from its dump, and writes a report.
# Nothing in the environment changes.
- name: Refuse check mode
  holdfast.sso._refuse:
    reasons: "a drill must write to its scratch place, and it changes nothing in the environment: run it without --check"
  when: ansible_check_mode

- name: Find the complete pairs of backup_environment.yml
  holdfast.sso._on_control_node:
    module: ansible.builtin.find
    args:
      paths: "{{ _sso_environment_backup_dir }}"
      patterns: manifest.json
      recurse: true
      depth: 2
  register: __sso_pairs
  when: _sso_environment_backup_dir is directory

- name: Record the time, and the newest files
  ansible.builtin.set_fact:
    _sso_drilled_at: "{{ now(utc=true, fmt='%Y-%m-%dT%H:%M:%SZ') }}"
    # The name of each directory is its date.
    _sso_pair_directory: "{{ __sso_pairs.files | default([]) | map(attribute='path') | map('dirname') | sort | last | default('') }}"
    _sso_secret: "{{ _sso_secret_backups | last | default({}) }}"
    _sso_choice: {source: "", reason: sso_snapshot is none}
    _sso_dump_test: {}
    _sso_snapshot_test: {}

- name: Choose the snapshot
  ansible.builtin.include_tasks: drill/choose_snapshot.yml
  when: sso_snapshot != 'none'

- name: Decide whether the dump is tested
  ansible.builtin.set_fact:
    # Without sso_snapshot, the drill tests the dump too. A snapshot is nearly always newer,
    # so a drill of only the newer one would never test a dump.
    _sso_drills_dump: "{{ sso_snapshot in ['', 'none'] and (_sso_pair_directory != '' or _sso_choice.source == '') }}"

- name: Refuse a drill that has nothing to test
  holdfast.sso._refuse:
    reasons: >-
      there is no dump with its backup in {{ _sso_environment_backup_dir }} of this control node, or no backup of the master secret in
      {{ _sso_backup_dir }}: make both with backup_environment.yml{{ '. No snapshot can be tested: ' ~ _sso_choice.reason if _sso_choice.reason else '' }}
  when: _sso_drills_dump and (_sso_pair_directory == '' or _sso_secret == {})

- name: Make the directory for reports on the control node
  holdfast.sso._on_control_node:
    module: ansible.builtin.file
    args:
      path: "{{ _sso_drill_report_dir }}"
      state: directory
      mode: "0700"
  changed_when: false

- name: Test the dump
  ansible.builtin.include_tasks: drill/dump.yml
  when: _sso_drills_dump

- name: Test the snapshot
  ansible.builtin.include_tasks: drill/snapshot.yml
  when: _sso_choice.source != ''

- name: Decide what the report says
  ansible.builtin.set_fact:
    _sso_report: >-
      {{ '_recovery.drill.build_report' | holdfast.sso._decide(
           date=_sso_drilled_at, environment=sso_environment, host=inventory_hostname, dump=_sso_dump_test, snapshot=_sso_snapshot_test,
           last_recovery=lookup('ansible.builtin.file', _sso_recoveries | last) | from_json if _sso_recoveries else {}) }}
  vars:
    _sso_recoveries: "{{ query('ansible.builtin.fileglob', _sso_recoveries_dir ~ '/*.json') | sort if _sso_recoveries_dir is directory else [] }}"

- name: Write the report, for programs and for people
  holdfast.sso._on_control_node:
    module: ansible.builtin.copy
    args:
      content: "{{ (_sso_report | to_nice_json(sort_keys=false) ~ _sso_newline) if item == 'json' else lookup('ansible.builtin.template', 'drill.txt.j2') }}"
      dest: "{{ _sso_drill_report }}.{{ item }}"
      mode: "0600"
  loop: [json, txt]
  changed_when: false
  diff: false

- name: Report, and fail if the environment could not be recovered
  holdfast.sso._report:
    msg: "{{ lookup('ansible.builtin.template', 'drill.txt.j2') }}"
    heading: "RED: this environment could not be recovered from {{ _sso_drilled_files }} ({{ _sso_drill_report }}.txt)"
    errors: "{{ _sso_report.faults }}"
