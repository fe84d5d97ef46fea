---
- name: Read the certificate of the client
  holdfast.sso._client_survey:
    purpose: removal
  register: _sso_client
  ignore_errors: true  # nothing that the client does may prevent its revocation
  ignore_unreachable: true
  vars:
    _sso_host_is: optional
