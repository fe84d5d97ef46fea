---
# Asks the servers which snapshots there are, and writes to _sso_choice which one to test and which host can read it.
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
    break_when: (__sso_asked.server | default({})).mastership | default('') == 'active'
  register: __sso_asked
  failed_when: false  # a drill of a dump or of a file needs no server
  vars:
    _sso_host_is: wanted

- name: List the snapshots, to find the place of this one
  ansible.builtin.command:
    argv: [/usr/sbin/runuser, -u, "{{ sso_operator }}", --, "{{ _sso_ssoctl }}", snapshot, list, --json]
    chdir: /
  delegate_to: "{{ __sso_asked.results[-1].item }}"
  register: __sso_listed
  check_mode: false
  changed_when: false
  failed_when: false  # it also fails if one place of several is dead
  when:
    - sso_snapshot is match('[^/:]+\\.snapshot$')
    - (__sso_asked.results[-1].server | default({})).mastership | default('') == 'active'

- name: Choose the snapshot
  ansible.builtin.set_fact:
    _sso_choice: >-
      {{ '_recovery.snapshot_source.snapshot_choice' | holdfast.sso._decide(wanted=sso_snapshot, asked=__sso_asked.results | default([]),
           listing=__sso_listed.stdout | default(''), abouts=_sso_abouts) }}

- name: Refuse a snapshot that cannot be found
  holdfast.sso._refuse:
    reasons: "{{ sso_snapshot }} cannot be tested: {{ _sso_choice.reason }}"
  when: sso_snapshot != '' and _sso_choice.source == ''
