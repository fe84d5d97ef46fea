---
# ssod is RESTARTED if it runs, and one of these is true:
#   * another build is installed than the one that it runs
#   * ssod.toml, the unit or a sealing key has changed since its start, or systemd has not read a changed unit
# It is RELOADED if only its certificate or its CA has changed. plugins/plugin_utils/_server/restart.py decides.
#
# Standbys restart first and the master last, one at a time. The run ends if a server does not come back, or would lose its only keyring.
#
# Elsewhere: a restore of the database restarts ssod (use_restored_database.yml). systemd restarts it after a crash, or if its watchdog is
# silent (templates/ssod.service.j2). In a cluster, Pacemaker kills an ssod that does not answer.
- name: Check whether ssod runs with the installed version and configuration
  ansible.builtin.import_tasks: state/read.yml

- name: Decide which servers need a restart
  ansible.builtin.set_fact:
    _sso_outdated: >-
      {{ '_server.restart.restart_order' | holdfast.sso._decide(hosts=ansible_play_batch, hostvars=hostvars,
           written=_sso_written if ansible_check_mode else []) }}
  run_once: true

- name: Make ssod read its new certificate
  ansible.builtin.systemd_service:
    name: ssod.service
    state: reloaded
  when: __sso_state.host.unit.is_active and 'reload' in __sso_state.host.unit.stale and inventory_hostname not in _sso_outdated

- name: Restart ssod if it runs another version or configuration
  ansible.builtin.include_tasks: run/restart_in_order.yml
  when: _sso_outdated | length > 0
