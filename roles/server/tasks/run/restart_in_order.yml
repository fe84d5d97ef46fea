---
# A server without a sealed copy usually has the keyring only in memory. While the master is lost, it could not get the keyring again after
# a restart.
- name: Ask the servers for their state before one is restarted
  holdfast.sso.server_info:
    caller: "{{ sso_operator }}"
  become: true
  register: __sso_before
  # A server that does not answer serves nobody, so it has nothing to lose.
  failed_when: false
  when: inventory_hostname in _sso_outdated

- name: Record which servers would have a keyring after a start without the master
  ansible.builtin.set_fact:
    # ssod opens a sealed copy only if it may become the master. A master that was configured as a plain server still has its file.
    _sso_keeps_copy: >-
      {{ _sso_may_become_master
         and (_sso_server.sealed_key_id | default('', true) == _sso_server.key_id if _sso_server.may_become_master | default(false)
              else _sso_server.master | default('') == inventory_hostname and 'keyring' in __sso_state.host.parts) }}
    _sso_becomes_plain: "{{ not _sso_may_become_master }}"
    # After a restore, only the new database names the master. A server must restart to reach it.
    _sso_finds_master: "{{ _sso_lacks_database and (_sso_restored_master is defined or _sso_has_missed_restore) }}"
  vars:
    # The old database may answer again. Its epoch is lower than that of the restored one.
    _sso_lacks_database: >-
      {{ not __sso_before.database.reachable | default(false) or __sso_before.environment.epoch | default(0) < _sso_server.epoch }}
    # The database answers this host at the inventory's address, and another server is its master.
    _sso_has_missed_restore: >-
      {{ 'database' in _sso_checked.parts | default([])
         and 'active' in ansible_play_hosts | map('extract', hostvars) | map(attribute='__sso_info.server.mastership', default='') }}
    _sso_server: "{{ __sso_before.server | default({}) }}"
  when: inventory_hostname in _sso_outdated

- name: Refuse to restart a server that would lose its only keyring
  holdfast.sso.refuse:
    reasons: >-
      new settings or a new version wait for a restart of ssod, and no server was restarted: {{ inventory_hostname }} cannot reach the
      master ({{ _sso_server.master | default('nobody', true) }}), and a restart would delete the keyring with which it decrypts.
      Next: status.yml shows whether the master is lost, and what to do. Then run this again{{
      '. If the master works, run this without --limit' if ansible_limit is defined
      else '. If the master has a new address, first run this with --limit ' ~ _sso_server.master | default('MASTER', true) }}
  vars:
    _sso_server: "{{ __sso_before.server | default({}) }}"
  when:
    - inventory_hostname in _sso_outdated and not (_sso_keeps_copy or _sso_finds_master)
    - _sso_server.key_id | default('', true) != '' and _sso_server.state != 'attached'
  any_errors_fatal: true

- name: Restart one server after the other
  ansible.builtin.include_tasks: run/restart_one.yml
  vars:
    _sso_restarting_operator: "{{ hostvars[_sso_restarting].sso_operator | default(sso_operator) }}"
    # The server that pauses takeovers while the master restarts: another server of this run or, if there is none, the master itself.
    _sso_pausing: "{{ ansible_play_batch | difference([_sso_restarting]) | first | default(_sso_restarting) }}"
    _sso_pausing_operator: "{{ hostvars[_sso_pausing].sso_operator | default(sso_operator) }}"
    _sso_pausing_for: "a playbook restarts {{ _sso_restarting }}"
  # Only now is it known which of them is the master.
  loop: >-
    {{ '_server.restart.restart_order' | holdfast.sso._decide(hosts=_sso_outdated, hostvars=hostvars, written=_sso_written if ansible_check_mode else []) }}
  loop_control:
    loop_var: _sso_restarting
    label: "{{ _sso_restarting }}"
