---
# Read facts only if the inventory needs them, because that takes time. Later plays of the run can use them too.
- name: Read the facts of a host if the inventory refers to them
  ansible.builtin.setup:
    gather_subset: ["!all", "!min", distribution, network, platform, python, service_mgr, user]
  ignore_unreachable: true
  ignore_errors: true  # otherwise a dead host would end the play
  timeout: "{{ '_ansible.login.task_timeout' | holdfast.sso._decide(host=inventory_hostname, hostvars=hostvars, at_least=60) }}"
  register: __sso_facts
  vars:
    _sso_host_is: "{{ 'optional' if __sso_found.unreachable is defined else 'needed' }}"
