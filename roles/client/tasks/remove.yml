---
# Runs on all servers.
- name: Ask every server for its state
  ansible.builtin.include_role:
    name: holdfast.sso.server
    tasks_from: state/ask_servers

- name: Revoke the keys of the client, and take its name out of all lists
  holdfast.sso._client_removal:
    step: revoke
  delegate_to: "{{ _sso_client_asked }}"
  run_once: true
  register: __sso_client_removed

- name: Wait until every server that has the database refuses these certificates
  holdfast.sso.server_info:
    revocations: true
    caller: "{{ sso_operator | default('root') }}"
  register: __sso_client_refusing
  until: __sso_client_refusing is failed or __sso_client_refusing.revocations | map(attribute='key') is superset(__sso_client_removed.revoked)
  retries: 20
  delay: 1
  when: inventory_hostname in __sso_client_removed.confirming

- name: Say what is left to do
  holdfast.sso._client_removal:
    step: report
  delegate_to: "{{ _sso_client_asked }}"
  run_once: true
