---
- name: Check whether this role has run before
  ansible.builtin.stat:
    path: "{{ _sso_monitoring_tls }}"
  register: __sso_monitoring_tls

- name: Give this host a certificate
  ansible.builtin.import_tasks: certificate.yml
  when: __sso_monitoring_tls.stat.exists
