---
- name: Read the state of the deliveries
  holdfast.sso._delivery_status:
  ignore_errors: true  # the report names such a host
  register: __sso_client_deliveries
  vars:
    _sso_host_is: optional
