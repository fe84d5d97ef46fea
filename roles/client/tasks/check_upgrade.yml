---
- name: Find the delivered values that this release would refuse
  holdfast.sso._delivery_upgrade:
  ignore_errors: true  # a host that cannot be checked stops no run
  register: __sso_client_upgrade
  vars:
    _sso_host_is: wanted

- name: Refuse an upgrade after which a delivery would get no more values
  holdfast.sso._refuse:
    heading: "{{ __sso_client_upgrade.refusal.heading }}"
    reasons: "{{ __sso_client_upgrade.refusal.reasons }}"
  when: __sso_client_upgrade.refusal is defined
