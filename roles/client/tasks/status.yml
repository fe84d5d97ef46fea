---
- name: Read the state of the deliveries
  holdfast.sso._deliveries:  # noqa: args[module]  its action has other options
    act: read
  # ssh may still have a connection to a host that has lost its power
  timeout: "{{ '_ansible.login.task_timeout' | holdfast.sso._decide(host=inventory_hostname, hostvars=hostvars, at_least=60) }}"
  ignore_errors: true  # the report names such a host
  register: __sso_client_deliveries
  vars:
    _sso_host_is: optional
