---
- name: Install PostgreSQL and what Ansible's modules need
  ansible.builtin.apt:
    name: "{{ __sso_database_state.missing_packages }}"
    state: present
    install_recommends: false
  register: __sso_packages
  failed_when: __sso_packages is failed and __sso_packages.msg is not search('No package matching|Unable to fetch')

- name: Install the packages that were missing or outdated in the old package lists
  ansible.builtin.apt:
    name: "{{ __sso_database_state.missing_packages }}"
    state: present
    update_cache: true
    install_recommends: false
  register: __sso_packages_again
  when: __sso_packages.msg | default('') is search('No package matching|Unable to fetch')
  # In check mode, apt does not fetch package lists, and may not find a package on a clean host. This only means that it would be installed.
  failed_when: __sso_packages_again is failed and not (ansible_check_mode and 'No package matching' in __sso_packages_again.msg)
  changed_when: __sso_packages_again is changed or 'No package matching' in __sso_packages_again.msg | default('')

- name: Check what the packages have made
  ansible.builtin.import_tasks: gather_state.yml
  # In check mode, the packages are still missing.
  vars:
    _sso_database_installs: "{{ ansible_check_mode }}"
