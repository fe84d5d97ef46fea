---
- name: Open the firewall
  ansible.builtin.include_tasks: firewall.yml
  when: _sso_plan.opens_firewalls

- name: Install the packages that ssod needs
  holdfast.sso._packages:
    names: "{{ _sso_host.missing_packages }}"
    manager: "{{ _sso_os.package_manager }}"
  when: _sso_host.missing_packages is truthy

- name: Let systemd ask ssod for credentials under SELinux
  ansible.builtin.include_tasks: selinux.yml
  when: _sso_host.manages_selinux
