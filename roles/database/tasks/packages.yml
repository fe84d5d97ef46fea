---
- name: Install PostgreSQL and what Ansible's modules need
  holdfast.sso._packages:
    names: "{{ __sso_database_state.missing_packages }}"
    manager: "{{ _sso_os.package_manager }}"

- name: Check what the packages have made
  ansible.builtin.import_tasks: gather_state.yml
  # In check mode, the packages are still missing.
  vars:
    _sso_database_installs: "{{ ansible_check_mode }}"
