---
- name: Read the state of this host
  ansible.builtin.import_tasks: state/read.yml
  vars:
    # The plays between environment.yml and this one can only matter to a server that did not work then.
    _sso_known_state: "{{ __sso_info if _sso_is_checked and __sso_info.server.can_encrypt | default(false) and __sso_info.database.reachable else {} }}"

- name: Build the wheelhouse on the control node
  holdfast.sso.wheelhouse:
    # In a recovery, only one host of the play installs a temporary ssod.
    platforms: "{{ ansible_play_hosts | map('extract', hostvars, ['__sso_state', 'host', 'platform']) | select('defined') }}"
    cache: "{{ sso_wheelhouse }}"
    python: "{{ sso_wheelhouse_python }}"
    archive: "{{ sso_wheelhouse_archive | holdfast.sso.full_path }}"
    with_dependencies: "{{ sso_install_from != 'index' }}"
    for_client: "{{ _sso_installs_client }}"
  run_once: true
  register: __sso_built

- name: Decide what must be installed
  ansible.builtin.set_fact:
    _sso_installation: "{{ _sso_decided }}"
    _sso_os: "{{ _sso_platform.os }}"
    # Other hosts and other roles read these.
    _sso_version_before: "{{ _sso_decided.version_before }}"
    _sso_installed_in: "{{ _sso_root }}/{{ _sso_decided.wheels.directory }}"
    _sso_is_unconfigured: "{{ _sso_decided.is_new }}"
    _sso_is_predicting: "{{ _sso_decided.is_predicting }}"
    _sso_reason_to_keep: >-
      {{ '_server.standby.reason_to_keep' | holdfast.sso._decide(
           name=inventory_hostname, state=__sso_state, is_listed=sso_may_become_master | bool, topology=sso_topology,
           is_restoring=_sso_is_restoring is defined) }}
  vars:
    _sso_decided: >-
      {{ '_server.plan.install_plan' | holdfast.sso._decide(
           state=__sso_state,
           wheelhouses=__sso_built.wheelhouses, user=_sso_user, operator=sso_operator, administrators=_sso_administrators_group,
           directories=_sso_directories + ([] if _sso_backups_parent.dest in __sso_state.host.files else [_sso_backups_parent]),
           check_mode=ansible_check_mode, is_scratch=_sso_is_scratch,
           manages_firewall=sso_firewalld_zone != '', manages_selinux=sso_manage_selinux | default(false) | bool) }}
