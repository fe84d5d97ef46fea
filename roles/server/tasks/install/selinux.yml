---
- name: Read the module that SELinux has
  ansible.builtin.shell: |
    cd "$(mktemp --directory)" && trap 'rm -rf "$PWD"' EXIT
    if /usr/sbin/semodule --cil --extract holdfast >/dev/null 2>&1; then cat holdfast.cil; fi
  register: __sso_selinux
  check_mode: false
  changed_when: __sso_selinux.stdout != _sso_selinux_module and ansible_check_mode

- name: Let systemd ask ssod for the credentials of units
  ansible.builtin.shell:
    cmd: |
      cd "$(mktemp --directory)" && trap 'rm -rf "$PWD"' EXIT
      cat >holdfast.cil
      /usr/sbin/semodule --install holdfast.cil
    stdin: "{{ _sso_selinux_module }}"
  changed_when: true
  when: __sso_selinux.stdout != _sso_selinux_module
