---
- name: Refuse what cannot work
  ansible.builtin.import_tasks: preflight.yml

- name: Install the packages, and make the directories
  ansible.builtin.include_tasks: install.yml
  when: __sso_monitoring.needs_preparation

- name: Give this host a certificate, which identifies it to the SSO servers
  ansible.builtin.import_tasks: certificate.yml
  when: __sso_monitoring.takes_certificate

- name: Write the rules and the settings, and check that every server is monitored
  holdfast.sso._monitoring:
    state: present
