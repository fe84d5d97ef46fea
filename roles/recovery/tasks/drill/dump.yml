---
# Tests whether the newest backup of the master secret opens the newest dump, and writes the result to _sso_dump_test.
- name: Read their descriptions
  ansible.builtin.set_fact:
    _sso_manifest: "{{ lookup('ansible.builtin.file', _sso_pair_directory ~ '/manifest.json') | from_json }}"
    _sso_secret_protection: "{{ _sso_secret.protection }}"

- name: Read the checksums of the files on the disk
  holdfast.sso._on_control_node:
    module: ansible.builtin.stat
    args:
      path: "{{ item }}"
      checksum_algorithm: sha256
  loop:
    - "{{ _sso_pair_directory }}/{{ _sso_manifest.database.file }}"
    - "{{ _sso_pair_directory }}/{{ _sso_manifest.secret.file }}"
    - "{{ _sso_secret.path }}"
  register: __sso_drilled

- name: Check the files
  ansible.builtin.set_fact:
    _sso_drill_faults: >-
      {{ '_recovery.drill.file_errors' | holdfast.sso._decide(
           found=__sso_drilled.results, checksums=[_sso_manifest.database.sha256, _sso_manifest.secret.sha256, _sso_secret.sha256],
           opener_error=_sso_opener.error) }}

- name: Prove that the newest backup opens the newest dump
  ansible.builtin.include_tasks: proof/dump.yml
  vars:
    _sso_proved_engine: "{{ _sso_manifest.database.engine }}"
    _sso_proved_dump: "{{ _sso_pair_directory }}/{{ _sso_manifest.database.file }}"
    _sso_proved_secret: "{{ _sso_secret.path }}"
  when: _sso_drill_faults | length == 0

- name: Record the result for the dump
  ansible.builtin.set_fact:
    _sso_dump_test:
      faults: "{{ _sso_drill_faults or ([_sso_proof.refused] if not _sso_drill_proof else []) }}"
      database: "{{ _sso_manifest.database | combine({'path': _sso_pair_directory ~ '/' ~ _sso_manifest.database.file, 'made_at': _sso_manifest.made_at}) }}"
      secret: "{{ _sso_secret }}"
      proved: "{{ _sso_drill_proof }}"
      seconds: "{{ _sso_drill_seconds }}"
