---
# Runs on all servers, after each has the address of the database.
- name: Find the master, which may have moved during the restarts
  holdfast.sso.server_info:
    caller: "{{ hostvars[_sso_restore.server].sso_operator | default(sso_operator) }}"
  delegate_to: "{{ _sso_restore.server }}"
  run_once: true
  register: __sso_mastered
  until: "'_checks.failover.master_is_active' | holdfast.sso._decide(environment=__sso_mastered.environment | default(none))"
  retries: 90
  delay: 1

- name: Record the master
  ansible.builtin.set_fact:
    _sso_restored_master: "{{ __sso_mastered.environment.master }}"
  run_once: true

# A server that did not know the new master could not give it its ledger before.
- name: Repair the database with the ledgers of all servers
  ansible.builtin.import_tasks: restore/repair.yml

# The restored record may name a file that was lost with its host.
- name: Make sure that the master has a verified backup of the master secret
  ansible.builtin.include_role:
    name: holdfast.sso.master
    tasks_from: backup

- name: Let every server that answers encrypt and decrypt a test value
  holdfast.sso.server_info:
    everywhere: true
    selftest: true
    caller: "{{ _sso_restored_operator }}"
  delegate_to: "{{ _sso_restored_master }}"
  run_once: true
  register: __sso_tested

# A server without the database passes that test, and serves old values.
- name: Wait until every server that answers reaches the database
  holdfast.sso.server_info:
    may_be_down: true
    caller: "{{ sso_operator }}"
  register: __sso_connected
  failed_when: false  # the next task reports it, and a new host may have no ssod yet
  until: __sso_connected.database.reachable | default(true)
  retries: 30
  delay: 1

- name: Fail if a server that answers does not reach the database
  holdfast.sso._refuse:
    heading: the SSO database is restored, but {{ inventory_hostname }} serves old values. See `ssoctl status` there, and run this again
    reasons: it does not reach the database
  when: not __sso_connected.database.reachable | default(true)

- name: Fail if a server that answers cannot encrypt and decrypt
  holdfast.sso._refuse:
    heading: the SSO database is restored, but these servers do not work. See `ssoctl status` there, and run this again
    reasons: "{{ ('_model.servers.server_states' | holdfast.sso._decide(info=__sso_tested)).unproved }}"
  run_once: true

- name: Keep the replaced data on the control node, and report
  when: inventory_hostname == _sso_restore.server
  block:
    - name: Look for replaced data
      ansible.builtin.find:
        paths: "{{ _sso_state }}"
        patterns: "*.sqlite*"
        recurse: true
        depth: 2
      register: __sso_replaced

    - name: Copy the replaced data to the control node
      ansible.builtin.include_tasks: fetch_files.yml
      vars:
        _sso_carry: {host: "{{ inventory_hostname }}", from: "{{ _sso_replaced_on_host }}", to: "{{ _sso_replaced_dir }}", copies: true}
      when: _sso_replaced_files | length > 0

    - name: Remove the unpacked files from the control node
      holdfast.sso._on_control_node:
        module: ansible.builtin.file
        args:
          path: "{{ _sso_restore_dir }}"
          state: absent
      changed_when: false

    - name: Report
      ansible.builtin.import_tasks: restore/report.yml

    - name: Record that the restore is complete
      ansible.builtin.file:
        path: "{{ item }}"
        state: absent
      loop: ["{{ _sso_replaced_on_host }}", "{{ _sso_restore_note }}"]
      changed_when: false
