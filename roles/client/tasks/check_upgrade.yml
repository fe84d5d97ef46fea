---
# Runs on hosts that may have an earlier release. It changes nothing, and no value leaves the host.
- name: Find the delivered values that this release would refuse
  holdfast.sso._deliveries:  # noqa: args[module]  its action has other options
    act: check_upgrade
    deliveries: "{{ omit if lookup('ansible.builtin.vars', 'sso_deliveries', default='') in [none, ''] else sso_deliveries | holdfast.sso.as_list }}"
  # ssh may still have a connection to a host that has lost its power
  timeout: "{{ '_ansible.login.task_timeout' | holdfast.sso._decide(host=inventory_hostname, hostvars=hostvars, at_least=120) }}"
  ignore_errors: true  # the time limit above would otherwise fail the host
  register: __sso_client_upgrade
  vars:
    _sso_host_is: wanted

- name: Refuse an upgrade after which a delivery would get no more values
  holdfast.sso._refuse:
    heading: the upgrade was refused, and the deliveries go on as before
    reasons: >-
      {{ __sso_client_upgrade.misfits + ['Next: correct these templates. If a task holdfast.sso.delivery has one, run that task. Then run this again'] }}
  when: __sso_client_upgrade.misfits | default([]) is truthy
