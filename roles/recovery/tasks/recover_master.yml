---
# Runs on all servers, after they have started. The server that becomes the master gets the master secret first, because only then can it
# sign the enrolments.
- name: Refuse a play whose hosts do not run together
  holdfast.sso._require_lockstep:
  run_once: true

- name: Check whether there is a master
  holdfast.sso.server_info:
    caller: "{{ sso_operator | default('root') }}"
  become: true
  run_once: true
  delegate_to: "{{ inventory_hostname }}"
  register: __sso_recovered_environment

- name: Restore the master secret on the first server
  ansible.builtin.include_role:
    name: holdfast.sso.master
    tasks_from: restore
  vars:
    sso_restore_host: "{{ _sso_recovered_master }}"
    sso_restore_file: "{{ _sso_recover_secret }}"
    sso_restore_protection: "{{ _sso_secret_protection }}"
  when: not __sso_recovered_environment.environment.master

- name: Enrol the servers through the first one
  ansible.builtin.include_role:
    name: holdfast.sso.server
    tasks_from: enrol
  vars:
    _sso_signer: "{{ __sso_recovered_environment.environment.master or _sso_recovered_master }}"

- name: Show the rights that are not signed, and adopt them if that is wanted
  ansible.builtin.include_role:
    name: holdfast.sso.server
    tasks_from: rights/adopt

- name: Make the first server the master
  ansible.builtin.include_role:
    name: holdfast.sso.master
    tasks_from: promote
  vars:
    sso_new_master: "{{ _sso_recovered_master }}"
  when: not __sso_recovered_environment.environment.master

# If the CA has stayed, PostgreSQL would take an old server for a new one with the same name.
- name: List the old servers' certificates as revoked, for PostgreSQL
  when: sso_database_engine == 'postgresql' and __sso_recovery_note.stdout != ''
  block:
    - name: Read the revoked certificates
      holdfast.sso.server_info:
        revocations: true
        caller: "{{ sso_operator | default('root') }}"
      become: true
      run_once: true
      delegate_to: "{{ inventory_hostname }}"
      register: __sso_recovered_revocations

    - name: Select those of the old servers
      ansible.builtin.set_fact:
        _sso_old_certificates: >-
          {{ __sso_recovered_revocations.revocations | selectattr('name', 'in', (__sso_recovery_note.stdout | from_json).taken.removed_servers) | list }}
      run_once: true

    - name: Write the list
      ansible.builtin.include_role:
        name: holdfast.sso.pki
        tasks_from: crl
      vars:
        _sso_revoked_certificates: "{{ _sso_old_certificates }}"
      when: _sso_old_certificates is truthy

# A client with a newer value than the recovered one keeps it, until a person decides.
- name: Record that the database is repaired
  ansible.builtin.include_tasks: restore/repair.yml
  vars:
    _sso_restored_master: "{{ __sso_recovered_environment.environment.master or _sso_recovered_master }}"

- name: Back up the master secret here
  ansible.builtin.include_role:
    name: holdfast.sso.master
    tasks_from: backup

- name: Refuse to continue until every server has the master secret
  ansible.builtin.include_role:
    name: holdfast.sso.master
    tasks_from: distribute

- name: Read the state of the servers
  ansible.builtin.include_role:
    name: holdfast.sso.master
    tasks_from: status

- name: Report
  when: __sso_recovery_note.stdout != ''
  run_once: true
  vars:
    _sso_recovered: "{{ __sso_recovery_note.stdout | from_json }}"
    _sso_proved: "{{ _sso_recovered.proof }}"
    _sso_recovery_report:
      format: holdfast recovery 1
      date: "{{ now(utc=true, fmt='%Y-%m-%dT%H:%M:%SZ') }}"
      environment: "{{ sso_environment }}"
      seconds: "{{ (now().timestamp() - _sso_recovered.began) | round(1) }}"
      servers: "{{ ansible_play_hosts_all | sort }}"
      recovered: "{{ {'proof': _sso_proved, 'taken': _sso_recovered.taken} }}"
  block:
    - name: Make the directory for reports on the control node
      holdfast.sso._on_control_node:
        module: ansible.builtin.file
        args:
          path: "{{ _sso_recoveries_dir }}"
          state: directory
          mode: "0700"

    - name: Write the duration to a file
      holdfast.sso._on_control_node:
        module: ansible.builtin.copy
        args:
          content: "{{ _sso_recovery_report | to_nice_json(sort_keys=false) }}\n"
          dest: "{{ _sso_recoveries_dir }}/{{ now(utc=true, fmt='%Y%m%dT%H%M%SZ') }}.json"
          mode: "0600"

    - name: Report
      holdfast.sso._report:
        msg:
          - "{{ _sso_servers_table }}"
          - "environment {{ _sso_proved.environment_id }} is recovered, as {{ sso_environment }}, in {{ _sso_recovery_report.seconds }} s"
          - "  servers: {{ ansible_play_hosts_all | sort | join(', ') }}; the old ones, now removed: {{ _sso_recovered.taken.removed_servers | join(', ') }}"
          - "  {{ _sso_proved.opened }} of {{ _sso_proved['values'] }} values were opened before; epoch {{ _sso_recovered.taken.epoch }}"
          - "next: if the CA is a new one, give the programs and the clients its certificates. Store the values again that you have changed since"
          - "  the time of the data, because a client that has such a value refuses the older one (docs/operations/recovery.md#recover)"
          - "  If an old host comes back, no program may use it, because it belongs to the old environment"

    - name: Record that it was reported
      ansible.builtin.file:
        path: "{{ _sso_recovery_note }}"
        state: absent
      delegate_to: "{{ _sso_recovered_place }}"
