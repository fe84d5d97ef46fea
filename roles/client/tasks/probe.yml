---
# A host that is down is a normal result, because a large fleet always has one.
- name: Check whether this host answers, and whether it allows pipelining
  holdfast.sso.server_info:
    may_be_down: true
  timeout: 30  # ssh may still have a connection to a host that has lost its power
  ignore_errors: true  # the time limit above would otherwise fail the host
  failed_when: false  # this only finds out how to connect to the host, which may have no ssod
  register: __sso_client_probe
