---
# Runs on all servers. The new server gets the master secret, and proves that it works.
- name: Refuse to finish until the new server has the master secret
  holdfast.sso.master_secret_distribution:
    servers: ["{{ sso_new_server }}"]
    timeout: "{{ sso_distribution_timeout | default(10) | int }}"
    caller: "{{ (hostvars[_sso_summary.environment.master] | default({})).sso_operator | default(sso_operator) }}"
  become: true
  delegate_to: "{{ _sso_summary.environment.master }}"
  run_once: true
  when: not ansible_check_mode

- name: Give a new standby the key for snapshots
  ansible.builtin.include_role:
    name: holdfast.sso.master
    tasks_from: snapshot_key
  vars:
    _sso_current_master: "{{ _sso_summary.environment.master }}"
    _sso_snapshot_key_takers: ["{{ sso_new_server }}"]
  run_once: true
  when: not ansible_check_mode

- name: Encrypt and decrypt a test value on the new server
  holdfast.sso.server_info:
    selftest: true
    caller: "{{ (hostvars[sso_new_server] | default({})).sso_operator | default(sso_operator) }}"
  become: true
  delegate_to: "{{ sso_new_server }}"
  run_once: true
  register: __sso_added
  when: not ansible_check_mode

- name: Report
  holdfast.sso._report:
    msg: >-
      {{ sso_new_server ~ ' would be a server of the environment' if ansible_check_mode
         else sso_new_server ~ ' is a server of the environment: ' ~ __sso_added.server.sentence }}
  run_once: true

- name: Name the database hosts that do not accept the new server yet
  holdfast.sso._report:
    msg: >-
      {{ _sso_closed | join(', ') }} did not answer, and would not let {{ sso_new_server }} in after a failover: run this again when it is back
  vars:
    _sso_closed: "{{ _sso_left_out | intersect(groups['sso_database'] | default([])) | sort }}"
  run_once: true
  when: _sso_closed | length > 0
