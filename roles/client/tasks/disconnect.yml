---
# Runs on a removed client. Its revoked key stays, so that site.yml does not give the host a new one by accident.
- name: Name a client whose service still runs
  holdfast.sso._refuse:
    reasons: []
    warnings:
      - >-
        {{ inventory_hostname }} {{ 'cannot be read (' ~ _sso_client.msg ~ ')' if _sso_client.reachable | default(false) else 'does not answer' }},
        so its service was not removed. The servers give it nothing
  when: _sso_client.found | default({}) is falsy

- name: Stop the deliveries
  when: _sso_client.found | default({}) is truthy
  block:
    - name: Remove the service
      ansible.builtin.include_tasks: remove_service.yml
      when: _sso_client.has_service

    - name: Stop installing renewed certificates
      ansible.builtin.include_role:
        name: holdfast.sso.pki
        tasks_from: renewal_remove
      vars:
        sso_certificate_directory: /etc/ssoctl/tls
