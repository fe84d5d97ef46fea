---
# For the role recovery, which needs a temporary ssod in _sso_scratch, in check mode too.
- name: Read the distribution of this host
  holdfast.sso.host_state:
    distribution: "{{ sso_distribution }}"
  register: __sso_scratch_host

- name: Build ssod on the control node
  holdfast.sso._wheelhouse:
    platforms: ["{{ __sso_scratch_host.host.platform }}"]
    cache: "{{ sso_wheelhouse }}"
    python: "{{ sso_wheelhouse_python }}"
    archive: "{{ sso_wheelhouse_archive | holdfast.sso.full_path }}"
    with_dependencies: "{{ sso_install_from != 'index' }}"
  register: __sso_built

- name: Get a Python for ssod
  when: __sso_scratch_host.host.platform.lacks_python
  vars:
    _sso_packages: "{{ __sso_scratch_host.host.platform.os }}"
  block:
    - name: Refuse to install a package in check mode
      holdfast.sso._refuse:
        reasons: >-
          {{ inventory_hostname }} needs a Python for ssod to open the snapshot, and --check installs nothing: run `{{ _sso_packages.package_manager }} install
          {{ _sso_packages.python_packages | join(' ') }}` there, or run this without --check
      when: ansible_check_mode

    - name: Install a Python for ssod
      holdfast.sso._packages:
        names: "{{ _sso_packages.python_packages }}"
        manager: "{{ _sso_packages.package_manager }}"

- name: Install a temporary ssod
  holdfast.sso._ssod_install:
    build: "{{ __sso_built.wheelhouses[__sso_scratch_host.host.platform.wheelhouse] }}"
    platform: "{{ __sso_scratch_host.host.platform }}"
    found: {}
    root: "{{ _sso_scratch }}/ssod"
    install_from: "{{ sso_install_from }}"
    index_url: "{{ sso_index_url | default('', true) }}"
  check_mode: false
  changed_when: false
