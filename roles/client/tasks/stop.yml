---
# Otherwise, the service could write a credential again.
- name: Stop the service
  ansible.builtin.systemd_service:
    name: "{{ _sso_client_service }}"
    state: stopped

- name: Remove the credentials that are no longer delivered
  ansible.builtin.import_tasks: prune.yml
  vars:
    _sso_client_kept: []

- name: Remove the service
  ansible.builtin.import_tasks: remove_service.yml
