---
- name: Build the wheelhouse on the control node
  ansible.builtin.command:
    argv: >-
      {{ [sso_wheelhouse_python, role_path ~ '/files/wheelhouse', '--cache', sso_wheelhouse | holdfast.sso.full_path,
          '--python', item.split()[0], '--architecture', item.split()[1]]
         + (['--without-dependencies'] if sso_install_from == 'index' else []) }}
  loop: "{{ _sso_platforms }}"
  loop_control:
    label: "Python {{ item }}"
  vars:
    ansible_connection: local
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
    ansible_become: false
  run_once: true
  delegate_to: localhost
  register: __sso_wheelhouses
  changed_when: (__sso_wheelhouses.stdout | from_json).changed
  # Check mode needs this too, because it compares the hosts with the wheelhouse.
  check_mode: false

- name: Check which versions of ssod are installed, which one is current, and whether it checks rights
  ansible.builtin.shell: |
    echo "from $(cat {{ _sso_marker }} 2>/dev/null)"
    echo "current $(readlink {{ _sso_current }})"
    if [ ! -e {{ _sso_config }} ]; then echo new; elif grep -q '^ *check_rights *= *true' {{ _sso_config }}; then echo on; else echo off; fi
    ls {{ _sso_root }} 2>/dev/null
  register: __sso_versions
  check_mode: false
  changed_when: false
  failed_when: false  # a new host does not have the directory yet

- name: Record what is installed, and whether the host can be configured yet
  ansible.builtin.set_fact:
    _sso_version_before: "{{ _sso_before | regex_replace('-py[0-9.]+$', '') }}"
    _sso_installed_in: "{{ _sso_home }}"
    _sso_rights_check: "{{ __sso_versions.stdout_lines[2] }}"
    _sso_is_unconfigured: "{{ __sso_versions.stdout_lines[2] == 'new' }}"
    # If this is the first version on the host, a later task makes it the current one.
    _sso_is_current: "{{ _sso_before == '' or __sso_versions.stdout_lines[1] == 'current ' ~ _sso_home }}"
    # All servers refuse a removed server until it has a new key. Check mode makes no key, so it only predicts what would change.
    _sso_is_predicting: "{{ ansible_check_mode and (not _sso_is_installed or _sso_was_removed) }}"
  vars:
    _sso_before: "{{ __sso_versions.stdout_lines[1] | regex_replace('^current ?(.*/)?', '') }}"
    _sso_was_removed: "{{ ((__sso_look | default({})).server | default({})).sentence | default('') is match('REMOVED') }}"

- name: Install this version of ssod
  ansible.builtin.include_tasks: new_version.yml
  when: not _sso_is_installed or _sso_version_before == ''
