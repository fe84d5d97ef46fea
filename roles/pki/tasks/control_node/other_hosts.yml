---
# With --limit, all hosts of this run may be new, although the environment exists.
- name: Check which CA the environment has on other hosts
  holdfast.sso._tls_files:
    paths: "{{ _sso_files_to_compare }}"
  vars:
    _sso_host_is: optional
    _sso_trusting_host: "{{ item }}"
  loop: "{{ _sso_other_hosts }}"
  loop_control:
    break_when: "'/ca.pem' in __sso_left_out.stdout | default('')"
  delegate_to: "{{ item }}"
  run_once: true
  ignore_unreachable: true
  ignore_errors: true  # otherwise a dead host would end the play
  timeout: "{{ '_ansible.login.task_timeout' | holdfast.sso._decide(host=item, hostvars=hostvars, at_least=60) }}"
  register: __sso_left_out
  failed_when: false  # if this control node has the CA, missing rights on a host are no reason to stop
