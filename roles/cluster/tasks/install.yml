---
# The module apt is slow. It runs only if this task finds a missing package, or one that `apt autoremove` could remove.
- name: Check which packages this host has
  ansible.builtin.command:
    argv: "{{ ['apt-mark', 'showmanual'] + _sso_cluster_packages }}"
  register: __sso_installed
  check_mode: false
  changed_when: false

- name: Install Corosync, Pacemaker and the fence agents, without starting anything
  ansible.builtin.apt:
    name: "{{ _sso_cluster_missing }}"
    state: present
    install_recommends: false
    policy_rc_d: 101
  register: __sso_packages
  when: _sso_cluster_missing | length > 0
  failed_when: __sso_packages is failed and __sso_packages.msg is not search('No package matching|Unable to fetch')

- name: Install the packages that were missing or outdated in the old package lists
  ansible.builtin.apt:
    name: "{{ _sso_cluster_missing }}"
    state: present
    update_cache: true
    install_recommends: false
    policy_rc_d: 101
  register: __sso_packages_again
  when: __sso_packages.msg | default('') is search('No package matching|Unable to fetch')
  # In check mode, apt does not fetch package lists, and may not find a package on a clean host. This only means that it would be installed.
  failed_when: __sso_packages_again is failed and not (ansible_check_mode and 'No package matching' in __sso_packages_again.msg)
  changed_when: __sso_packages_again is changed or 'No package matching' in __sso_packages_again.msg | default('')

- name: Check which programs exist
  ansible.builtin.command:
    argv: [ls, /usr/sbin]
  register: __sso_programs
  check_mode: false
  changed_when: false

- name: Refuse a fence agent that no package contains
  holdfast.sso.refuse:
    reasons: >-
      {{ _sso_absent_programs | join(', ') }} is not on {{ inventory_hostname }} after {{ _sso_cluster_packages | join(', ') }} were installed:
      correct sso_fence_agent, or name the package that has it in sso_fence_packages
  when: not ansible_check_mode and _sso_absent_programs | length > 0
