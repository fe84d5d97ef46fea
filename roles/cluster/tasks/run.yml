---
- name: Check what runs, and with which configuration
  holdfast.sso._cluster_check:
    part: units
  register: __sso_units

- name: Start or reload what needs it
  ansible.builtin.include_tasks: start.yml
  when: __sso_units.has_work

- name: Complete the running cluster
  when: ansible_play_hosts | map('extract', hostvars, ['__sso_units', 'runs_afterwards']) | select('defined') is all
  block:
    - name: Wait until every member sees all of them online, with a quorum
      holdfast.sso._cluster_check:
        part: members
      register: __sso_formed
      retries: "{{ sso_cluster_start_timeout }}"
      delay: 1

    - name: Check that every member has the quorum device's vote
      ansible.builtin.include_tasks: quorum_vote.yml
      when: _sso_has_quorum_device

    - name: Let the cluster fence its members, and refuse it if it cannot
      ansible.builtin.import_tasks: fencing.yml
