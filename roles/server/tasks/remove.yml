---
# Runs on all servers. It removes the server sso_removed_server from the environment, through one server that answers.
- name: Ask every server for its state
  ansible.builtin.import_tasks: state/ask_servers.yml

- name: Refuse a removal that cannot work
  holdfast.sso.refuse:
    heading: the removal was refused, and nothing was changed
    reasons: >-
      {{ sso_removed_server | default('', true) | holdfast.sso.removal_errors(
           groups=groups, looks=_sso_infos, rotate=sso_rotate | default(''), is_gone=sso_server_is_gone | default(false) | bool)
         + groups | holdfast.sso.environment_errors(sources=ansible_inventory_sources | default([], true)) }}
  run_once: true

- name: Remove the server, and revoke its certificates
  holdfast.sso.server:
    name: "{{ sso_removed_server }}"
    state: removed
    caller: "{{ hostvars[_sso_summary.asked].sso_operator | default(sso_operator) }}"
  become: true
  delegate_to: "{{ _sso_summary.asked }}"
  run_once: true
  register: __sso_removed

- name: Wait until every server that answers refuses these certificates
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
    - inventory_hostname in _sso_summary.answering
    - inventory_hostname != sso_removed_server
    - not ansible_check_mode

- name: List its certificates as revoked, for PostgreSQL
  ansible.builtin.include_role:
    name: holdfast.sso.pki
    tasks_from: crl
  vars:
    _sso_revoked_certificates: "{{ __sso_removed.server.revoked }}"
  when:
    - __sso_removed.server.revoked | length > 0
    - sso_database_engine == 'postgresql'
