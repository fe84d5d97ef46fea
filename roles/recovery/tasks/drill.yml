---
# Checks in a temporary place on this host whether the environment could be recovered from its snapshot and from its dump, and writes a report.
# Nothing in the environment changes. plugins/action/_drill.py has the steps.
- name: Refuse check mode
  holdfast.sso._refuse:
    reasons: "a drill must write to its scratch place, and it changes nothing in the environment: run it without --check"
  when: ansible_check_mode

- name: Find the master
  holdfast.sso.server_info:
    caller: "{{ sso_operator }}"
    may_be_down: true
  become: true
  delegate_to: "{{ item }}"
  delegate_facts: true
  # The inventory may still list the master as a plain server.
  loop: "{{ ['sso_master', 'sso_standbys', 'sso_cluster', 'sso_servers'] | select('in', groups) | map('extract', groups) | flatten | unique }}"
  loop_control:
    break_when: __sso_servers.server.mastership | default('') == 'active'
  when: sso_snapshot != 'none'
  register: __sso_servers
  failed_when: false  # a drill of a dump or of a file needs no server
  vars:
    _sso_host_is: wanted

- name: List the snapshots, to find the place of this one
  ansible.builtin.command:
    argv: [/usr/sbin/runuser, -u, "{{ sso_operator }}", --, "{{ _sso_ssoctl }}", snapshot, list, --json]
    chdir: /
  delegate_to: "{{ __sso_servers.results[-1].item | default(inventory_hostname) }}"
  register: __sso_listing
  changed_when: false
  failed_when: false  # it also fails if one place of several is dead
  when:
    - sso_snapshot is match('[^/:]+\\.snapshot$')
    - __sso_servers.results[-1].server.mastership | default('') == 'active'

- name: Choose the snapshot and the dump, and refuse a drill that has nothing to test
  holdfast.sso._drill:
    step: plan
    asked: "{{ __sso_servers.results | default([]) }}"
    listing: "{{ __sso_listing.stdout | default('') }}"
  register: _sso_drill

- name: Prove that the newest backup opens the newest dump
  holdfast.sso._drill:
    step: prove_dump
  when: _sso_drill.pair != ''
  register: __sso_dump_test

- name: Read the snapshot from its place, as ssod would
  holdfast.sso._drill:
    step: read_snapshot
  delegate_to: "{{ _sso_drill.choice.host or inventory_hostname }}"
  delegate_facts: true
  when: _sso_drill.choice.host != ''
  register: __sso_read

- name: Open the snapshot in a scratch place
  holdfast.sso._drill:
    step: prove_snapshot
    read: "{{ __sso_read }}"
  when: _sso_drill.choice.source != ''
  register: __sso_snapshot_test

- name: Report, and fail if the environment could not be recovered
  holdfast.sso._drill:
    step: report
    dump: "{{ __sso_dump_test.test | default({}) }}"
    snapshot: "{{ __sso_snapshot_test.test | default({}) }}"
