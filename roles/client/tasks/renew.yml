---
# Updates only the certificate and the CAs of a client that site.yml has set up.
- name: Check whether this client answers
  holdfast.sso._client_survey:
    purpose: renewal
  register: _sso_client
  vars:
    _sso_host_is: optional

- name: Renew the certificate
  ansible.builtin.include_tasks: certificate.yml
  when: _sso_client.is_set_up
