---
# For the role client, which has read the state of the host. It gets the same build as a server, without the packages that only ssod needs.
- name: Build ssoctl on the control node, once for each platform
  holdfast.sso._wheelhouse:
    platforms: ["{{ _sso_client.found.platform }}"]
    cache: "{{ sso_wheelhouse }}"
    python: "{{ sso_wheelhouse_python }}"
    archive: "{{ sso_wheelhouse_archive | holdfast.sso.full_path }}"
    with_dependencies: "{{ sso_install_from != 'index' }}"
    for_client: true
  register: __sso_built

- name: Install a Python for ssoctl
  holdfast.sso._packages:
    names: "{{ _sso_client.found.platform.os.python_packages }}"
    manager: "{{ _sso_client.found.platform.os.package_manager }}"
  when: _sso_client.found.platform.lacks_python

- name: Install ssoctl, and remove old versions
  holdfast.sso._ssod_install:
    build: "{{ __sso_built.wheelhouses[_sso_client.found.platform.wheelhouse] }}"
    platform: "{{ _sso_client.found.platform }}"
    found: "{{ _sso_client.found }}"
    links: "{{ _sso_client.found.platform.os.ssoctl_links }}"
    install_from: "{{ sso_install_from }}"
    index_url: "{{ sso_index_url | default('', true) }}"
  register: _sso_install
