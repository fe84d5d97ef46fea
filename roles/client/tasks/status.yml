---
- name: Read the state of the deliveries
  holdfast.sso._deliveries:  # noqa: args[module]  its action has other options
    act: read
  timeout: 60  # ssh may still have a connection to a host that has lost its power
  ignore_errors: true  # the report names such a host
  register: __sso_client_deliveries
