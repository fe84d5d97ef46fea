---
# Tests the snapshot of _sso_choice, and writes the result to _sso_snapshot_test. A server reads the place, because only servers have access
# to it. The encrypted file travels through the control node to this host.
- name: Test the snapshot
  vars:
    _sso_download: /var/cache/holdfast-drill
    _sso_download_here: "{{ _sso_drill_report_dir }}/snapshot.part"
    _sso_downloaded: "{{ __sso_download.stdout | from_json if __sso_download.rc | default(1) == 0 else {} }}"
  block:
    - name: Read the snapshot from its place, as ssod would
      ansible.builtin.shell: |
        set -eu
        cd /
        rm -rf {{ _sso_download }}
        install --directory --owner={{ _sso_user }} --mode=0700 {{ _sso_download }}
        /usr/sbin/runuser -u {{ _sso_user }} -- {{ _sso_ssoctl }} snapshot fetch --json --output={{ _sso_download }} --rclone-config=/etc/ssod/rclone.conf \
          --environment-id={{ _sso_choice.environment_id | ansible.builtin.quote }} -- {{ _sso_choice.source | ansible.builtin.quote }}
      delegate_to: "{{ _sso_choice.host or inventory_hostname }}"
      register: __sso_download
      changed_when: false
      failed_when: false  # the report gives the cause
      when: _sso_choice.host != ''

    - name: Copy it to the control node
      ansible.builtin.include_tasks: fetch_files.yml
      vars:
        _sso_carry: {host: "{{ _sso_choice.host }}", from: "{{ _sso_download }}", to: "{{ _sso_download_here }}"}
      when: _sso_downloaded is truthy

    - name: Open it in a scratch place
      ansible.builtin.include_tasks: proof/snapshot.yml
      vars:
        _sso_opened_source: "{{ _sso_download_here ~ '/' ~ _sso_downloaded.file | basename if _sso_downloaded else _sso_choice.source }}"
        _sso_opened_environment: "{{ _sso_choice.environment_id }}"
        _sso_chooses_opener: true
      when: _sso_choice.host == '' or _sso_downloaded is truthy

    - name: Record why it was refused
      ansible.builtin.set_fact:
        _sso_drill_faults: >-
          {{ '_recovery.snapshot_source.snapshot_faults' | holdfast.sso._decide(source=_sso_choice.source, variable='sso_snapshot',
               fetch=__sso_download if _sso_choice.host else __sso_snapshot_fetch,
             proof=_sso_proof | default({}), choice=_sso_choice) }}

    - name: Record the result for the snapshot
      ansible.builtin.set_fact:
        _sso_snapshot_test:
          faults: "{{ _sso_drill_faults }}"
          source: "{{ _sso_file.path }}"
          read_on: "{{ _sso_choice.host or none }}"
          database: "{{ (_sso_proof.manifest.database if _sso_drill_proof else {}) | combine(_sso_file) }}"
          secret: "{{ (_sso_proof.manifest.secret if _sso_drill_proof else {}) | combine(_sso_file) }}"
          proved: "{{ _sso_drill_proof }}"
          seconds: "{{ _sso_drill_seconds }}"
      vars:
        _sso_file:
          path: "{{ _sso_downloaded.source | default(_sso_choice.source) }}"
          made_at: "{{ (_sso_downloaded if _sso_choice.host else _sso_fetched).taken_at | default(none) }}"
  always:
    - name: Remove the copy from the server
      ansible.builtin.file:
        path: "{{ _sso_download }}"
        state: absent
      delegate_to: "{{ _sso_choice.host or inventory_hostname }}"
      changed_when: false

    - name: Remove the copy from the control node
      holdfast.sso._on_control_node:
        module: ansible.builtin.file
        args:
          path: "{{ _sso_download_here }}"
          state: absent
      changed_when: false
