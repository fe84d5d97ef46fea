---
# Runs on a removed client. Its revoked key stays, so that site.yml does not give the host a new one by accident.
- name: Name a client whose service still runs
  holdfast.sso._refuse:
    reasons: []
    warnings:
      - "{{ inventory_hostname }} does not answer, so its service was not removed. The servers give it nothing"
  when: not _sso_client_answers

- name: Stop the deliveries
  when: _sso_client_answers
  block:
    - name: Remove the service
      ansible.builtin.include_tasks: remove_service.yml
      when: _sso_client_unit in __sso_client_certificate.stdout | default('')

    - name: Stop installing renewed certificates
      ansible.builtin.include_role:
        name: holdfast.sso.pki
        tasks_from: renewal_remove
      vars:
        sso_certificate_directory: /etc/ssoctl/tls
