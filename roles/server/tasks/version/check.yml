---
# Test the new version before it becomes the current one on any host. It is refused here if it does not work with the database, if the
# running servers could not work on the new schema, if it is incomplete on a host, or if it cannot read its configuration.
- name: Test whether the new version works on the SSO database
  ansible.builtin.command:
    argv: >-
      {{ '_server.plan.migration_command' | holdfast.sso._decide(
           home=_sso_home, user=_sso_user, config=_sso_config, is_staged=not (_sso_installation.is_current or ansible_check_mode),
           states=_sso_infos.values() | list + __sso_others.results | default([]), only_check=true) }}
  register: __sso_suits
  changed_when: false
  check_mode: false
  failed_when: false  # the next task reports this, and stops all hosts

- name: Refuse a version that does not work on the SSO database
  holdfast.sso.refuse:
    reasons: >-
      no host was switched to ssod {{ _sso_wheels.version }}, and every server runs the same version as before.
      {{ inventory_hostname }} has ssod {{ _sso_version_before }}. There, {{ _sso_home }}/bin/ssoctl says:
      {{ __sso_suits.stderr | trim }}
  any_errors_fatal: true
  when: __sso_suits.rc != 0

# The previous version works on the new schema, but a host that is down may run an even older one.
- name: Refuse a migration that may lock out a host that is down
  holdfast.sso.refuse:
    reasons: >-
      no host was switched to ssod {{ _sso_wheels.version }}, because it changes the SSO database, and {{ _sso_left_behind | join(', ') }}
      did not answer. The ssod there is older than on the other servers, and may not start with the changed database.
      Bring the host back first. If it is gone for good, remove it (remove_server.yml -e sso_removed_server=HOST)
  when: __sso_suits.stdout | default('') | split | last | default('') == 'changed' and _sso_left_behind | length > 0
  vars:
    # The left-out hosts whose last known version differs from that of the servers in this run.
    _sso_versions: "{{ ansible_play_hosts | map('extract', hostvars, '_sso_version_before') }}"
    _sso_left_behind: >-
      {{ ('_model.servers.environment_summary' | holdfast.sso._decide(infos=_sso_infos, present=ansible_play_hosts, versions=_sso_versions)).left_behind }}
  any_errors_fatal: true
