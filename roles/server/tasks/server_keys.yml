---
# Gives every server the list of the keys that ssod uses. It also visits the servers that are not in this play, because they must know a new
# key before its owner uses it. ssod reads the list by itself when it meets an unknown key.
- name: Read the certificate and the list of keys of each server
  holdfast.sso._tls_files:
    paths: ["{{ _sso_etc }}/tls/server.pem", "{{ _sso_server_keys_file }}"]
  delegate_to: "{{ item }}"
  loop: "{{ groups['sso_servers'] }}"
  run_once: true
  register: __sso_server_files
  ignore_unreachable: true
  ignore_errors: true  # otherwise a dead host would end the play
  failed_when: false  # a host that cannot be read counts as dead

- name: Read the certificates of PostgreSQL and Prometheus
  holdfast.sso._tls_files:
    paths: [/etc/postgresql/tls/server.pem, "{{ hostvars[item].sso_monitoring_directory | default('/etc/prometheus/holdfast') }}/tls/server.pem"]
  delegate_to: "{{ item }}"
  loop: "{{ (groups['sso_database'] | default([]) + groups['sso_monitoring'] | default([])) | unique }}"
  run_once: true
  register: __sso_service_files
  ignore_unreachable: true
  ignore_errors: true  # otherwise a dead host would end the play
  failed_when: false  # a host that cannot be read counts as dead

- name: Ask a server which servers are enrolled
  holdfast.sso.server_info:
    may_be_down: true
    caller: "{{ hostvars[item].sso_operator | default(sso_operator) }}"
  delegate_to: "{{ item }}"
  loop: "{{ __sso_server_files.results | selectattr('stdout', 'defined') | selectattr('stdout', 'search', 'server-keys') | map(attribute='item') }}"
  loop_control:
    break_when: __sso_roster.servers | default(none) is not none
  run_once: true
  failed_when: false  # then the next server is asked
  register: __sso_roster

- name: Decide which servers need a new list of keys, and refuse a key that ssod shares with another service
  holdfast.sso._server_keys:
    servers: "{{ __sso_server_files.results }}"
    services: "{{ __sso_service_files.results }}"
    roster: "{{ __sso_roster.results | default([]) }}"
  run_once: true
  register: _sso_server_keys

- name: Give each server the list of keys
  ansible.builtin.copy:
    content: "{{ _sso_server_keys.content }}"
    dest: "{{ _sso_server_keys_file }}"
    mode: "0644"
  delegate_to: "{{ item }}"
  loop: "{{ _sso_server_keys.writes }}"
  run_once: true

- name: Remove the list of keys when every certificate says that it is for ssod
  ansible.builtin.file:
    path: "{{ _sso_server_keys_file }}"
    state: absent
  delegate_to: "{{ item }}"
  loop: "{{ _sso_server_keys.removes }}"
  run_once: true
