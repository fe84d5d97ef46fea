---
- name: Check how the backup of the master secret is protected
  holdfast.sso.master_secret_info:
    caller: "{{ sso_operator | default('root') }}"
  become: true
  register: __sso_backed_up
  ignore_unreachable: true
  ignore_errors: true  # otherwise a dead host would end the play
  timeout: "{{ '_ansible.login.task_timeout' | holdfast.sso._decide(host=inventory_hostname, hostvars=hostvars, at_least=60) }}"
  failed_when: false  # a new environment has no ssod yet
