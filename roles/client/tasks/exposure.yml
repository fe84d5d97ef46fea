---
# Runs on all servers. Each has its own audit log.
- name: Refuse a play whose hosts do not run together
  holdfast.sso._require_lockstep:
  run_once: true

- name: Ask every server for its state
  ansible.builtin.include_role:
    name: holdfast.sso.server
    tasks_from: state/ask_servers

- name: Refuse to continue without the SSO database
  holdfast.sso._refuse:
    reasons: "no server reaches the SSO database: bring it back first. Meanwhile, `ssoctl audit summary PRINCIPAL` reads the log of one server"
  run_once: true
  when: _sso_summary.asked is falsy

- name: Read the audit log
  ansible.builtin.command:
    argv: ["{{ _sso_client_ssoctl }}", audit, summary, --json, --, "{{ _sso_client_principal }}"]
    expand_argument_vars: false
  # ssh may still have a connection to a host that has lost its power. Other hosts get an hour, because a log can be large.
  timeout: >-
    {{ '_ansible.login.task_timeout' | holdfast.sso._decide(
         host=inventory_hostname, hostvars=hostvars, at_least=0 if __sso_info.timedout is defined else 3600) }}
  register: __sso_client_log
  check_mode: false
  changed_when: false
  failed_when: false  # the report names such a server
  ignore_unreachable: true
  ignore_errors: true  # otherwise a dead host would end the play

- name: Compare what the principal has read with the current values
  holdfast.sso._exposure:
    principal: "{{ _sso_client_principal }}"
    logs: "{{ '_client.removal.collect_logs' | holdfast.sso._decide(servers=ansible_play_hosts, hostvars=hostvars) }}"
    clients: "{{ groups['sso_clients'] | default([]) | difference(groups['sso_servers']) }}"
    caller: "{{ hostvars[_sso_summary.asked].sso_operator | default('root') }}"
  delegate_to: "{{ _sso_summary.asked }}"
  run_once: true
  register: __sso_client_exposure
  ignore_unreachable: true
  ignore_errors: true  # the next task fails instead, because no rescue catches a dead host

- name: Fail without that comparison
  holdfast.sso._refuse:
    reasons: "{{ _sso_summary.asked }} could not make the list: {{ __sso_client_exposure.msg | default('no reason is known') }}"
  run_once: true
  when: __sso_client_exposure.lines is undefined

- name: Show what the principal may read, and has read
  holdfast.sso._report:
    msg: "{{ __sso_client_exposure.lines }}"
  run_once: true
