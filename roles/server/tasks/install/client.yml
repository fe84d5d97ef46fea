---
# For the role client, which has read the state of the host. It gets the same build as a server, without the packages that only ssod needs.
- name: Build ssoctl on the control node
  holdfast.sso._wheelhouse:
    platforms: >-
      {{ ansible_play_hosts | difference(groups['sso_servers']) | map('extract', hostvars, ['__sso_client_probe', 'host', 'platform']) | select('defined') }}
    cache: "{{ sso_wheelhouse }}"
    python: "{{ sso_wheelhouse_python }}"
    archive: "{{ sso_wheelhouse_archive | holdfast.sso.full_path }}"
    with_dependencies: "{{ sso_install_from != 'index' }}"
    for_client: true
  run_once: true
  register: __sso_built

- name: Install a Python for ssoctl
  holdfast.sso._packages:
    names: "{{ __sso_client_probe.host.platform.os.python_packages }}"
    manager: "{{ __sso_client_probe.host.platform.os.package_manager }}"
  when: __sso_client_probe.host.platform.lacks_python

- name: Install ssoctl, and remove old versions
  holdfast.sso._ssod_install:
    build: "{{ __sso_built.wheelhouses[__sso_client_probe.host.platform.wheelhouse] }}"
    platform: "{{ __sso_client_probe.host.platform }}"
    found: "{{ __sso_client_probe.host }}"
    links: "{{ __sso_client_probe.host.platform.os.ssoctl_links }}"
    install_from: "{{ sso_install_from }}"
    index_url: "{{ sso_index_url | default('', true) }}"
  register: _sso_install
