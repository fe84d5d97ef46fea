---
# Runs on all servers. It removes the server sso_removed_server from the environment, through one server that answers.
- name: Ask every server for its state
  ansible.builtin.import_tasks: state/ask_servers.yml

- name: Plan how the server leaves the cluster, unless others manage that
  ansible.builtin.include_role:
    name: holdfast.sso.cluster
    tasks_from: members/plan_removal
  when: sso_topology == 'cluster' or (sso_topology == 'database_cluster' and sso_database_engine != 'external')

- name: Refuse a removal that cannot work
  holdfast.sso._membership:
    check: removal
  run_once: true

- name: Take the server out of the cluster
  ansible.builtin.include_role:
    name: holdfast.sso.cluster
    tasks_from: members/remove
  when: _sso_leaving is defined and (_sso_leaving.steps is truthy or _sso_leaving.is_member)

- name: Remove the server, and revoke its certificates
  holdfast.sso.server:
    name: "{{ sso_removed_server }}"
    state: removed
    caller: "{{ hostvars[_sso_summary.asked].sso_operator | default(sso_operator) }}"
  become: true
  delegate_to: "{{ _sso_summary.asked }}"
  run_once: true
  register: __sso_removed
  # In check mode, the master has not moved.
  when: not (ansible_check_mode and sso_removed_server == _sso_summary.environment.master)

- name: Revoke the certificates that it had as a client
  ansible.builtin.include_role:
    name: holdfast.sso.client
    tasks_from: revoke_former
  vars:
    _sso_client_removed: "{{ [__sso_removed.server] }}"
    _sso_client_asked: "{{ _sso_summary.asked }}"
  when: not ansible_check_mode

- name: Wait until every server that has the database refuses these certificates
  holdfast.sso.server_info:
    revocations: true
    caller: "{{ sso_operator }}"
  become: true
  register: __sso_refusing
  until: __sso_refusing is failed or __sso_refusing.revocations | map(attribute='key') is superset(_sso_removed_keys)
  retries: 20
  delay: 1
  vars:
    _sso_removed_keys: "{{ __sso_removed.server.revoked | map(attribute='key') | list }}"
  when:
    - inventory_hostname in _sso_summary.answering and __sso_info.environment is truthy
    - inventory_hostname != sso_removed_server
    - not ansible_check_mode

- name: List its certificates as revoked, for PostgreSQL
  ansible.builtin.include_role:
    name: holdfast.sso.pki
    tasks_from: crl
  vars:
    _sso_revoked_certificates: >-
      {{ hostvars[_sso_summary.asked].__sso_refusing.revocations | default(__sso_removed.server.revoked)
         | selectattr('name', 'eq', __sso_removed.server.name) | list }}
  when:
    - __sso_removed.server.revoked | default([]) | length > 0
    - sso_database_engine == 'postgresql'
