---
- name: Install the packages that are missing
  holdfast.sso._packages:
    names: "{{ __sso_monitoring.missing_packages }}"
    manager: "{{ _sso_os.package_manager }}"
  when: __sso_monitoring.missing_packages is truthy

- name: Make the directories for our files
  holdfast.sso._monitoring:
    state: prepared
