---
- name: Make the directory for our files
  ansible.builtin.file:
    path: "{{ sso_monitoring_directory }}"
    state: directory
    owner: root
    group: root
    mode: "0755"

- name: Install Prometheus and Alertmanager
  holdfast.sso._packages:
    names: "{{ _sso_monitoring_packages }}"
    manager: "{{ _sso_os.package_manager }}"
