---
# For the role client, which has read the state of the host.
- name: Build the wheelhouse on the control node
  holdfast.sso.wheelhouse:
    platforms: >-
      {{ ansible_play_hosts | difference(groups['sso_servers']) | map('extract', hostvars, ['__sso_client_probe', 'host', 'platform']) | select('defined') }}
    cache: "{{ sso_wheelhouse }}"
    python: "{{ sso_wheelhouse_python }}"
    archive: "{{ sso_wheelhouse_archive | holdfast.sso.full_path }}"
    with_dependencies: "{{ sso_install_from != 'index' }}"
    for_client: true
  run_once: true
  register: __sso_built

- name: Install ssoctl
  ansible.builtin.include_tasks: install/ssoctl.yml
  vars:
    _sso_installs_client: true
  when: not '_client.checks.has_build' | holdfast.sso._decide(host=__sso_client_probe.host, wheelhouses=__sso_built.wheelhouses)
