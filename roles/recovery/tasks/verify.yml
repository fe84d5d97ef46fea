---
# Runs on all servers, at the end of a recovery or a restore. It does not fail for what it finds, so that the last lines can say all of it.
- name: Wait until every server that answers reaches the database
  holdfast.sso.server_info:
    may_be_down: true
    caller: "{{ sso_operator }}"
  register: __sso_connected
  failed_when: false  # the last task reports a server that does not answer
  until: __sso_connected.database.reachable | default(true) or __sso_connected.attempts >= 30  # or Ansible would fail the task
  retries: 30
  delay: 1

- name: Deliver secrets on the servers
  when:
    - sso_deliveries | default([]) | holdfast.sso.as_list is truthy
    - __sso_connected.server is defined
  any_errors_fatal: false
  block:
    - name: Deliver secrets on the servers
      ansible.builtin.include_role:
        name: holdfast.sso.client
        rolespec_validate: false  # the role checks its variables itself, with better messages
  rescue:
    - name: Go on without the deliveries
      holdfast.sso._report:
        msg: the deliveries of {{ inventory_hostname }} have failed
      register: __sso_undelivered

- name: Let every server that answers encrypt and decrypt a test value
  holdfast.sso._recovered_environment:
    step: judge
    connections: "{{ ansible_play_hosts | map('extract', hostvars, '__sso_connected') }}"
    may_lack_ssod: "{{ not _sso_restore.runs_site | default(true) }}"  # a cluster that lacks a host sets up no new one
  delegate_to: "{{ _sso_restored_master }}"
  run_once: true
  register: __sso_verdict
