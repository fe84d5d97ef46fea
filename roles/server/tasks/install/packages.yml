---
- name: Refuse to install a package in check mode
  holdfast.sso.refuse:
    reasons: >-
      {{ inventory_hostname }} needs a Python for ssod to open the snapshot, and --check installs nothing: run `{{ _sso_os.package_manager }} install
      {{ _sso_os.python_packages | join(' ') }}` there, or run this without --check
  when: _sso_is_scratch and ansible_check_mode

- name: Install a Python for ssod
  holdfast.sso.packages:
    names: "{{ _sso_os.python_packages }}"
    manager: "{{ _sso_os.package_manager }}"
