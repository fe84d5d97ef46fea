---
# A host that is down is a normal result, because a large fleet always has one.
- name: Read the state of this host, and whether it allows pipelining
  holdfast.sso.host_state:
    read:
      listed: ["{{ _sso_client_config }}", /etc/ssoctl/tls, /etc/ssod/ssod.toml]
    distribution: "{{ sso_distribution | default('') }}"
    may_be_down: true
  # ssh may still have a connection to a host that has lost its power
  timeout: "{{ '_ansible.login.task_timeout' | holdfast.sso._decide(host=inventory_hostname, hostvars=hostvars) }}"
  ignore_errors: true  # the time limit above would otherwise fail the host
  register: __sso_client_probe
