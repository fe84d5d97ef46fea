---
- name: Build ssod on the control node
  holdfast.sso._wheelhouse:
    platforms: "{{ ansible_play_hosts | map('extract', hostvars, ['_sso_host', 'found', 'platform']) }}"
    cache: "{{ sso_wheelhouse }}"
    python: "{{ sso_wheelhouse_python }}"
    archive: "{{ sso_wheelhouse_archive | holdfast.sso.full_path }}"
    with_dependencies: "{{ sso_install_from != 'index' }}"
  run_once: true
  register: __sso_built

- name: Prepare firewalld, the packages and SELinux
  ansible.builtin.include_tasks: install/platform.yml
  when: _sso_plan.opens_firewalls or _sso_host.needs_platform_tasks

- name: Install ssod, with its user and its directories
  holdfast.sso._ssod_install:
    build: "{{ __sso_built.wheelhouses[_sso_host.found.platform.wheelhouse] }}"
    platform: "{{ _sso_host.found.platform }}"
    operator: "{{ sso_operator }}"
    links: "{{ _sso_os.ssoctl_links }}"
    install_from: "{{ sso_install_from }}"
    index_url: "{{ sso_index_url | default('', true) }}"
  register: _sso_install
